// reader.py for Apache Kafka's own client: java -cp 'libs/*' JavaReader.java BROKERS MAX_BYTES TOPIC:FIRST:LAST ...
import java.security.MessageDigest;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

public class JavaReader {
  public static void main(String[] args) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", args[0], "max.partition.fetch.bytes", args[1], "fetch.max.bytes", args[1],
        "fetch.max.wait.ms", 50, "auto.offset.reset", "none");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
      // All topics at once, so that they share the limit of one response.
      Map<TopicPartition, String[]> ranges = new HashMap<>();
      for (int i = 2; i < args.length; i++) ranges.put(new TopicPartition(args[i].split(":")[0], 0), args[i].split(":"));
      consumer.assign(ranges.keySet());
      ranges.forEach((where, range) -> consumer.seek(where, Long.parseLong(range[1])));
      while (ranges.entrySet().stream().anyMatch(range -> consumer.position(range.getKey()) <= Long.parseLong(range.getValue()[2]))) {
        for (var r : consumer.poll(Duration.ofMillis(200))) {
          byte[] digest = MessageDigest.getInstance("SHA-256").digest(r.value() == null ? new byte[0] : r.value());
          System.out.println(r.topic() + " " + r.offset() + " " + r.key() + " " + HexFormat.of().formatHex(digest));
        }
      }
    }
  }
}
