// Counts the keys of "words" into "counts", exactly once: java -cp 'libs/*' StreamsCount.java BROKERS STATE_DIRECTORY
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

public class StreamsCount {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    builder.stream("words", Consumed.with(Serdes.String(), Serdes.String()))
        .groupByKey()
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("totals")).withCachingDisabled())
        .toStream()
        .mapValues(count -> count.toString())
        .to("counts", Produced.with(Serdes.String(), Serdes.String()));
    var streams = new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
        "application.id", "counter", "bootstrap.servers", arguments[0], "state.dir", arguments[1], "replication.factor", 3,
        "processing.guarantee", "exactly_once_v2", "commit.interval.ms", 500, "main.consumer.group.instance.id", "only")));
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    streams.start();
  }
}
