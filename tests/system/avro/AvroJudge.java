// Checks the lines of avro-cases against Apache Avro. Prints each disagreement, and then the number of cases of each kind.
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Decoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

public class AvroJudge {
    /** Keeps the order of a map's entries, so that equal records have equal bytes. */
    static final GenericData ORDERED = new GenericData() {
        @Override
        public Object newMap(Object old, int size) {
            return new LinkedHashMap<>();
        }
    }.setFastReaderEnabled(false);

    static final GenericData CONVERTING = new GenericData().setFastReaderEnabled(false);

    static Schema parse(String text) {
        return new Schema.Parser().parse(text);
    }

    static void expect(Object ours, Object theirs) {
        if (!Objects.equals(ours, theirs))
            throw new IllegalStateException("Troupe has " + ours + " and Avro " + theirs);
    }

    /** Hides the size, which Avro would check against the reader's item type instead of the writer's. */
    static Decoder binary(String hexadecimal) {
        var data = new ByteArrayInputStream(HexFormat.of().parseHex(hexadecimal));
        return DecoderFactory.get().directBinaryDecoder(new BufferedInputStream(data), null);
    }

    static String written(Schema schema, Object datum, GenericData model) throws IOException {
        var out = new ByteArrayOutputStream();
        new GenericDatumWriter<>(schema, model).write(datum, EncoderFactory.get().directBinaryEncoder(out, null));
        return HexFormat.of().formatHex(out.toByteArray());
    }

    static String rewritten(Schema reader, Schema writer, Decoder in) throws IOException {
        return written(reader, new GenericDatumReader<>(writer, reader, ORDERED).read(null, in), ORDERED);
    }

    static String encoded(Schema schema, String json) throws IOException {
        return rewritten(schema, schema, DecoderFactory.get().jsonDecoder(schema, json));
    }

    static boolean isValid(String text) {
        try {
            return parse(text) != null;
        } catch (RuntimeException e) {
            return false;
        }
    }

    static boolean isCompatible(Schema reader, Schema writer) {
        try {
            return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType()
                == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE;
        } catch (AvroRuntimeException e) {
            if (!e.getMessage().contains("matches multiple fields"))
                throw e;
            return false;
        }
    }

    static boolean isReadable(Schema reader, Schema writer, String payload) throws IOException {
        try {
            return rewritten(reader, writer, binary(payload)) != null;
        } catch (AvroRuntimeException e) {
            return false;
        }
    }

    static void checkLogical(Schema schema, String payload, String given, String printed) throws IOException {
        String text = printed.replace("\"", "");
        Object datum = new GenericDatumReader<>(schema, schema, CONVERTING).read(null, binary(payload));
        expect(payload, written(schema, datum, CONVERTING));
        if (datum instanceof BigDecimal decimal) {
            expect(text, decimal.toPlainString());
            expect(0, decimal.compareTo(new BigDecimal(given)));
            return;
        }
        expect(given, new GenericDatumReader<>(schema, schema, ORDERED).read(null, binary(payload)).toString());
        expect(datum instanceof LocalDate ? LocalDate.parse(text)
            : datum instanceof LocalTime ? LocalTime.parse(text)
            : datum instanceof Instant ? Instant.parse(text) : LocalDateTime.parse(text), datum);
    }

    static void check(String kind, String[] c) throws IOException {
        switch (kind) {
            case "invalid" -> expect(false, isValid(c[2]));
            case "schema" -> {
                expect(c[3], parse(c[2]).toString());
                expect(parse(c[4]), parse(c[2]));
            }
            case "compatible", "incompatible" -> expect(kind.equals("compatible"), isCompatible(parse(c[2]), parse(c[3])));
            case "record" -> {
                expect(c[4], encoded(parse(c[2]), c[3]));
                expect(c[4], encoded(parse(c[2]), c[5]));
            }
            case "evolved" -> expect(encoded(parse(c[2]), c[5]), rewritten(parse(c[2]), parse(c[3]), binary(c[4])));
            case "unreadable" -> expect(false, isReadable(parse(c[2]), parse(c[3]), c[4]));
            case "logical" -> checkLogical(parse(c[2]), c[3], c[4], c[5]);
            default -> throw new IllegalArgumentException("unknown kind");
        }
    }

    static Set<String> fullNames(String text) {
        var parser = new Schema.Parser();
        parser.parse(text);
        return parser.getTypes().keySet();
    }

    static boolean hasNameInTwoNamespaces(String reader, String writer) {
        UnaryOperator<String> simple = name -> name.substring(name.lastIndexOf('.') + 1);
        Set<String> written = fullNames(writer);
        return fullNames(reader).stream().anyMatch(
            one -> written.stream().anyMatch(other -> !one.equals(other) && simple.apply(one).equals(simple.apply(other))));
    }

    /**
     * Avro's parser allows two definitions of one name that are spelled differently; the specification does not.
     * Its reader fails on some recursive records, and does not find a renamed type in a union. Unlike
     * its verdict, it also ignores the field aliases of a record that has changed its namespace, and confuses such types
     * in a union. After it has applied an alias to the writer's schema, it rejects defaults that use the old name.
     */
    static boolean isKnownDifference(String[] columns, Throwable e) {
        String kind = columns[0];
        if (kind.equals("invalid"))
            return columns[3].endsWith("is defined twice, in different ways");
        if (e instanceof StackOverflowError || String.valueOf(e.getMessage()).endsWith("because \"top\" is null"))
            return kind.equals("record") || kind.equals("evolved");
        return kind.equals("evolved") && (String.valueOf(e.getMessage()).matches(".*(Found [\\w.]*T\\d+, expecting union|Invalid default for).*")
            || hasNameInTwoNamespaces(columns[2], columns[3]));
    }

    public static void main(String[] args) throws IOException {
        CONVERTING.addLogicalTypeConversion(new Conversions.DecimalConversion());
        CONVERTING.addLogicalTypeConversion(new Conversions.BigDecimalConversion());
        CONVERTING.addLogicalTypeConversion(new TimeConversions.DateConversion());
        CONVERTING.addLogicalTypeConversion(new TimeConversions.TimeMicrosConversion());
        CONVERTING.addLogicalTypeConversion(new TimeConversions.TimestampMillisConversion());
        CONVERTING.addLogicalTypeConversion(new TimeConversions.LocalTimestampMicrosConversion());
        Map<String, Integer> counts = new TreeMap<>();
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = in.readLine()) != null;) {
            String[] columns = line.split("\t", -1);
            try {
                check(columns[0], columns);
                counts.merge(columns[0], 1, Integer::sum);
            } catch (IOException | RuntimeException | StackOverflowError e) {
                if (isKnownDifference(columns, e))
                    counts.merge("unjudged", 1, Integer::sum);
                else
                    System.out.println("differs\t" + e.toString().replace('\n', ' ') + "\t" + line);
            }
        }
        counts.forEach((kind, count) -> System.out.println("agrees\t" + kind + "\t" + count));
    }
}
