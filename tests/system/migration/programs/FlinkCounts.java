// Emits a running count for each word in NAME-in to NAME-out, exactly once. When its input is closed, it stops and prints the path
// of a savepoint or of its last checkpoint: FlinkCounts BROKERS NAME savepoint|checkpoint DIRECTORY [PATH_TO_RESTORE]
import java.nio.file.*;
import java.util.*;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.kafka.clients.producer.ProducerRecord;

public class FlinkCounts {
  public static void main(String[] arguments) throws Exception {
    String brokers = arguments[0], name = arguments[1], directory = "file://" + arguments[3];
    var settings = new HashMap<>(Map.of("parallelism.default", "1", "restart-strategy.type", "none", "rest.bind-address", "127.0.0.1",
        "jobmanager.bind-host", "127.0.0.1", "taskmanager.bind-host", "127.0.0.1", "execution.checkpointing.interval", "500ms",
        "execution.checkpointing.dir", directory, "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION"));
    if (arguments.length > 4) settings.put("execution.state-recovery.path", arguments[4]);
    var environment = StreamExecutionEnvironment.getExecutionEnvironment(Configuration.fromMap(settings));
    var source = KafkaSource.<String>builder().setBootstrapServers(brokers).setTopics(name + "-in")
        .setValueOnlyDeserializer(new SimpleStringSchema()).build();
    KafkaRecordSerializationSchema<Tuple2<String, Integer>> format =
        (count, context, time) -> new ProducerRecord<>(name + "-out", count.f0.getBytes(), count.f1.toString().getBytes());
    var sink = KafkaSink.<Tuple2<String, Integer>>builder().setBootstrapServers(brokers).setRecordSerializer(format)
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix(name)
        .setProperty("transaction.timeout.ms", "600000").build();
    environment.fromSource(source, WatermarkStrategy.noWatermarks(), "words").uid("words")
        .map(word -> Tuple2.of(word, 1)).returns(Types.TUPLE(Types.STRING, Types.INT))
        .keyBy(count -> count.f0, Types.STRING).sum(1).uid("counts").sinkTo(sink).uid("results");

    var job = environment.executeAsync();
    var stopping = new java.util.concurrent.atomic.AtomicBoolean();
    job.getJobExecutionResult().whenComplete((result, error) -> {
      if (stopping.get()) return;
      if (error != null) error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    System.in.read();
    stopping.set(true);
    if (arguments[2].equals("savepoint")) {
      System.out.println(job.stopWithSavepoint(false, directory, SavepointFormatType.CANONICAL).get());
    } else {
      job.cancel().get();
      job.getJobExecutionResult().exceptionally(error -> null).get();
      try (var files = Files.walk(Path.of(arguments[3], job.getJobID().toString()))) {
        System.out.println(files.filter(file -> file.endsWith("_metadata"))
            .max(Comparator.comparing(file -> file.toFile().lastModified())).orElseThrow());
      }
    }
    System.exit(0);
  }
}
