// The loads of transactions.py, one line "NAME RATE" each: java -cp 'libs/*' TransactionLoad.java BROKERS SECONDS
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class TransactionLoad {
  static String brokers;
  static long durationNs;

  // Acknowledged records per second. A transaction lasts `intervalMs`, or one record if that is 0; no id means no transactions.
  static double rate(String id, long intervalMs, int size) {
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", brokers, "batch.size", 262144, "buffer.memory", 8 << 20));
    if (id != null) config.put("transactional.id", id);
    try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      if (id != null) producer.initTransactions();
      var record = new ProducerRecord<byte[], byte[]>("load", new byte[size]);
      double rate = 0;
      for (long phaseNs : new long[] {durationNs / 2, durationNs}) { // the first one warms up
        var acknowledged = new AtomicLong();
        long sent = 0, start = System.nanoTime();
        while (System.nanoTime() - start < phaseNs) {
          if (id != null) producer.beginTransaction();
          long end = System.nanoTime() + intervalMs * 1_000_000;
          do {
            producer.send(record, (metadata, error) -> acknowledged.addAndGet(error == null ? 1 : 0));
            sent++;
          } while (System.nanoTime() < end);
          if (id != null) producer.commitTransaction();
        }
        producer.flush();
        if (acknowledged.get() != sent) throw new IllegalStateException(acknowledged + " of " + sent + " records were acknowledged");
        rate = sent * 1e9 / (System.nanoTime() - start);
      }
      return rate;
    }
  }

  static double smallTransactions(int producers) {
    var rates = new ArrayList<CompletableFuture<Double>>();
    for (int i = 0; i < producers; i++) {
      var id = "small-" + i;
      rates.add(CompletableFuture.supplyAsync(() -> rate(id, 0, 100), job -> new Thread(job).start()));
    }
    return rates.stream().mapToDouble(CompletableFuture::join).sum();
  }

  public static void main(String[] arguments) {
    brokers = arguments[0];
    durationNs = (long) (Double.parseDouble(arguments[1]) * 1e9);
    System.out.println("small_16 " + smallTransactions(16));
    System.out.println("small_1 " + smallTransactions(1));
    // Transactions run first, so that a warmer JVM cannot flatter them.
    System.out.println("transactional " + rate("bulk", 100, 1024));
    System.out.println("idempotent " + rate(null, 100, 1024));
  }
}
