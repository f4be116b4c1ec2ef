// Prints the values of COUNT records and commits them with their leader epochs:
// GroupReader classic|consumer|share BROKERS GROUP TOPIC COUNT
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

public class GroupReader {
  public static void main(String[] arguments) {
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", arguments[1], "group.id", arguments[2], "fetch.max.wait.ms", 20));
    var topics = List.of(arguments[3]);
    int left = Integer.parseInt(arguments[4]);
    if (arguments[0].equals("share")) {
      try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        consumer.subscribe(topics);
        while (left > 0) left -= print(consumer.poll(Duration.ofMillis(100)));
        consumer.commitSync();
      }
      return;
    }
    settings.putAll(Map.of("group.protocol", arguments[0], "auto.offset.reset", "earliest", "enable.auto.commit", false, "max.poll.records", 1));
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(topics);
      while (left > 0) left -= print(consumer.poll(Duration.ofMillis(100)));
      consumer.commitSync();
    }
  }

  static int print(ConsumerRecords<String, String> records) {
    records.forEach(record -> System.out.println(record.value()));
    return records.count();
  }
}
