// Orders per region and day, through a table join, a repartition and RocksDB: StreamsOrders BROKERS STATE_DIRECTORY
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class StreamsOrders {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    GlobalKTable<String, String> regions = builder.globalTable("customers");
    builder.<String, String>stream("orders")
        .join(regions, (order, customer) -> customer, (customer, region) -> region)
        .groupBy((order, region) -> region)
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofDays(1), Duration.ofHours(1)))
        .count()
        .toStream()
        .map((window, count) -> KeyValue.pair(window.key() + "@" + window.window().start(), count.toString()))
        .to("totals");
    var config = new Properties();
    config.put("application.id", "regions");
    config.put("bootstrap.servers", arguments[0]);
    config.put("state.dir", arguments[1]);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("repartition.purge.interval.ms", 0);
    config.put("session.timeout.ms", 10000);
    var streams = new KafkaStreams(builder.build(), config);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      System.exit(1);
      return null;
    });
    streams.start();
  }
}
