// The job of streams.py in Kafka Streams: Spending BROKERS STATE_DIRECTORY STAGES [COMMIT_INTERVAL_MS].
// Each stage adds a record's cents to its key's total, and writes that total to the next topic.
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

public class Spending {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static byte[] add(String key, byte[] record, byte[] before) {
    try {
      var order = JSON.readTree(record);
      var state = (ObjectNode) JSON.readTree(before);
      state.put("total", state.path("total").asLong() + order.get("cents").asLong());
      state.put("cents", order.get("cents").asLong());
      return JSON.writeValueAsBytes(state);
    } catch (IOException thrown) {
      throw new UncheckedIOException(thrown);
    }
  }

  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    for (var stage = 0; stage < Integer.parseInt(arguments[2]); ++stage) {
      builder.<String, byte[]>stream("t" + stage).groupByKey()
          .aggregate(() -> "{}".getBytes(), Spending::add,
              Materialized.<String, byte[]>as(Stores.inMemoryKeyValueStore("totals" + stage)))
          .toStream().to("t" + (stage + 1));
    }
    var settings = new HashMap<String, Object>(Map.of(
        "application.id", "spending", "bootstrap.servers", arguments[0], "state.dir", arguments[1],
        "processing.guarantee", "exactly_once_v2", "statestore.cache.max.bytes", 0, "producer.batch.size", 262144,
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.ByteArraySerde.class));
    if (arguments.length > 3) {
      settings.put("commit.interval.ms", arguments[3]);
      settings.put("poll.ms", arguments[3]);
    }
    new KafkaStreams(builder.build(), new StreamsConfig(settings)).start();
  }
}
