// examples/count_orders.cpp in Kafka Streams: KeyedCount BROKERS STATE_DIRECTORY GUARANTEE.
// Like the actor, it keeps its store in memory and emits one record per input.
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;

public class KeyedCount {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    builder.<String, byte[]>stream("orders").groupByKey()
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("totals")))
        .toStream().mapValues(total -> total.toString()).to("order-counts", Produced.valueSerde(Serdes.String()));
    new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
        "application.id", "counter", "bootstrap.servers", arguments[0], "state.dir", arguments[1],
        "processing.guarantee", arguments[2], "statestore.cache.max.bytes", 0, "num.stream.threads", 2,
        "producer.batch.size", 262144, "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.ByteArraySerde.class))).start();
  }
}
