// Fills a topic and drains it with the share group of the same name: ShareLoad BROKERS TOPIC RECORDS WORKERS MAX_POLL_RECORDS.
// Prints the confirmed acknowledgements a second. The first quarter of the records is the warm-up.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

public class ShareLoad {
  public static void main(String[] arguments) throws Exception {
    String brokers = arguments[0], topic = arguments[1];
    int total = Integer.parseInt(arguments[2]), workers = Integer.parseInt(arguments[3]), warmUp = total / 4;
    try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", brokers), new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < total; ++i)
        producer.send(new ProducerRecord<>(topic, new byte[100]));
    }
    Map<String, Object> config = Map.of("bootstrap.servers", brokers, "group.id", topic, "max.poll.records", arguments[4]);
    AtomicLong confirmed = new AtomicLong(), began = new AtomicLong(), ended = new AtomicLong();
    int goal = total - total / 20; // the last acknowledgements return only after an empty fetch has waited
    Callable<Object> worker = () -> {
      try (var member = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
        member.setAcknowledgementCommitCallback((offsets, error) -> {
          long count = confirmed.addAndGet(error == null ? offsets.values().stream().mapToInt(Set::size).sum() : 0);
          if (count >= warmUp)
            (count >= goal ? ended : began).compareAndSet(0, System.nanoTime());
        });
        member.subscribe(List.of(topic));
        while (ended.get() == 0)
          member.poll(Duration.ofMillis(100));
      }
      return null;
    };
    var pool = Executors.newCachedThreadPool();
    for (var outcome : pool.invokeAll(Collections.nCopies(workers, worker)))
      outcome.get();
    pool.shutdown();
    System.out.println((goal - warmUp) * 1e9 / (ended.get() - began.get()));
  }
}
