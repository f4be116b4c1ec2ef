// Copies orders to invoices in transactions: SpringRelay BROKERS
// An order that starts with "bad" fails after its invoice is sent, and goes to the dead-letter topic after one retry.
import java.util.Map;
import org.apache.kafka.common.serialization.*;
import org.springframework.context.annotation.*;
import org.springframework.kafka.annotation.*;
import org.springframework.kafka.config.*;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.*;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

@EnableKafka
public class SpringRelay {
  static String brokers;

  final KafkaTemplate<String, String> template = new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(
      Map.of("bootstrap.servers", brokers, "transactional.id", "relay-"), new StringSerializer(), new StringSerializer()));

  public static void main(String[] arguments) {
    brokers = arguments[0];
    Thread.currentThread().setContextClassLoader(SpringRelay.class.getClassLoader());
    new AnnotationConfigApplicationContext(SpringRelay.class);
  }

  @Bean
  KafkaAdmin admin() {
    return new KafkaAdmin(Map.of("bootstrap.servers", brokers));
  }

  @Bean
  KafkaAdmin.NewTopics topics() {
    return new KafkaAdmin.NewTopics(
        TopicBuilder.name("invoices").partitions(2).build(), TopicBuilder.name("orders-dlt").partitions(2).build());
  }

  @Bean
  ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
    var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
    factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
        Map.of("bootstrap.servers", brokers, "auto.offset.reset", "earliest", "isolation.level", "read_committed",
            "session.timeout.ms", 10000),
        new StringDeserializer(), new StringDeserializer()));
    factory.getContainerProperties().setKafkaAwareTransactionManager(new KafkaTransactionManager<>(template.getProducerFactory()));
    factory.setAfterRollbackProcessor(
        new DefaultAfterRollbackProcessor<>(new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 1), template, true));
    return factory;
  }

  @KafkaListener(id = "relay", topics = "orders")
  void relay(String order) {
    template.send("invoices", order, order).join();
    if (order.startsWith("bad"))
      throw new IllegalStateException(order);
  }
}
