// Runs the steps of ../transactions.py from standard input: java -cp 'libs/*' Transactor.java BROKERS
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

public class Transactor {
  static String brokers;
  static final Map<String, Producer<String, String>> producers = new HashMap<>();

  static Consumer<String, String> consumer(String name, String value) {
    return new KafkaConsumer<>(Map.of("bootstrap.servers", brokers, "auto.offset.reset", "earliest", name, value),
        new StringDeserializer(), new StringDeserializer());
  }

  static String read(String topic, String isolation) {
    var values = new StringJoiner(" ");
    try (var consumer = consumer("isolation.level", isolation)) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      while (true)
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          if (record.value().equals("end")) return values.toString();
          values.add(record.value());
        }
    }
  }

  static String run(String[] words) throws Exception {
    var producer = producers.get(words[1]);
    switch (words[0]) {
      case "init" -> {
        producer = new KafkaProducer<>(Map.of("bootstrap.servers", brokers, "transactional.id", words[2], "transaction.timeout.ms", words[3]),
            new StringSerializer(), new StringSerializer());
        producers.put(words[1], producer);
        producer.initTransactions();
      }
      case "begin" -> producer.beginTransaction();
      case "send" -> producer.send(new ProducerRecord<>(words[2], 0, null, words[3])).get();
      case "offset" -> {
        try (var consumer = consumer("group.id", words[2])) {
          producer.sendOffsetsToTransaction(Map.of(new TopicPartition(words[3], 0), new OffsetAndMetadata(Long.parseLong(words[4]))),
              consumer.groupMetadata());
        }
      }
      case "commit" -> producer.commitTransaction();
      case "abort" -> producer.abortTransaction();
      case "read" -> { return read(words[1], words[2]); }
      default -> throw new IllegalArgumentException(words[0]);
    }
    return "";
  }

  public static void main(String[] arguments) {
    brokers = arguments[0];
    for (var input = new Scanner(System.in); input.hasNextLine();)
      try {
        System.out.println("ok " + run(input.nextLine().split(" ")));
      } catch (Exception error) {
        System.out.println("error " + error + " " + error.getCause());
      }
  }
}
