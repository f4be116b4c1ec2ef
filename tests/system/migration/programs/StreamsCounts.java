// Emits a running count for each word in NAME-in to NAME-out, exactly once, until its input is closed:
// StreamsCounts BROKERS NAME STATE_DIRECTORY
import java.util.*;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;

public class StreamsCounts {
  public static void main(String[] arguments) throws Exception {
    var name = arguments[1];
    var builder = new StreamsBuilder();
    builder.<String, String>stream(name + "-in").groupBy((key, word) -> word).count().toStream()
        .mapValues(count -> count.toString()).to(name + "-out");
    var config = new Properties();
    config.putAll(Map.of("application.id", name, "bootstrap.servers", arguments[0], "state.dir", arguments[2],
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class,
        "processing.guarantee", "exactly_once_v2", "statestore.cache.max.bytes", 0, "repartition.purge.interval.ms", 0));
    try (var streams = new KafkaStreams(builder.build(), config)) {
      streams.setUncaughtExceptionHandler(error -> {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
        return null;
      });
      streams.start();
      System.in.read();
    }
  }
}
