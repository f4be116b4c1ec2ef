// examples/count_orders.cpp in Kafka Streams: KeyedCount BROKERS STATE_DIRECTORY GUARANTEE count|windows|join.
// Like the actor, it keeps its store in memory and emits one record per input.
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.state.Stores;

public class KeyedCount {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    var orders = builder.<String, byte[]>stream("orders");
    var size = Duration.ofSeconds(1);
    var grace = Duration.ofSeconds(5);
    var results = switch (arguments[3]) {
      case "windows" -> orders.groupByKey().windowedBy(TimeWindows.ofSizeAndGrace(size, grace))
          .count(Materialized.<String, Long>as(Stores.inMemoryWindowStore("counts", size.plus(grace), size, false)))
          .toStream((window, count) -> window.key()).mapValues(count -> count.toString());
      case "join" -> orders.join(
          builder.globalTable("customers", Materialized.<String, byte[]>as(Stores.inMemoryKeyValueStore("customers"))),
          (key, order) -> key, (order, name) -> new String(name));
      default -> orders.groupByKey().count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("totals")))
          .toStream().mapValues(total -> total.toString());
    };
    results.to("order-counts", Produced.valueSerde(Serdes.String()));
    new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
        "application.id", "counter", "bootstrap.servers", arguments[0], "state.dir", arguments[1],
        "processing.guarantee", arguments[2], "statestore.cache.max.bytes", 0, "num.stream.threads", 2,
        "producer.batch.size", 262144, "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.ByteArraySerde.class))).start();
  }
}
