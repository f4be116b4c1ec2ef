// Kafka's Java client with default settings, on the topic "orders":
// HostsClient PROPERTIES read | write PARTITION ACKS | transact
import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

public class HostsClient {
  static final Properties config = new Properties();

  static void read() {
    config.put("group.id", "readers");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      while (true)
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println(record.value()));
    }
  }

  static void write(int partition, String acks) {
    config.put("acks", acks);
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      new BufferedReader(new InputStreamReader(System.in)).lines()
          .forEach(line -> producer.send(new ProducerRecord<>("orders", partition, null, line)));
    }
  }

  // Writes each number to three partitions, and aborts every fifth, until there is input.
  static void transact() throws Exception {
    config.put("transactional.id", "ledger");
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      for (int number = 0; System.in.available() == 0; ++number) {
        producer.beginTransaction();
        for (int partition = 0; partition < 3; ++partition)
          producer.send(new ProducerRecord<>("orders", partition, null, "" + number));
        producer.flush();
        if (number % 5 == 0) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          System.out.println("committed " + number);
        }
        Thread.sleep(100);
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    config.load(new FileReader(arguments[0]));
    config.put("bootstrap.servers", "n1.example.com:9092");
    switch (arguments[1]) {
      case "read" -> read();
      case "write" -> write(Integer.parseInt(arguments[2]), arguments[3]);
      default -> transact();
    }
  }
}
