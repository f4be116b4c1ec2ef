// Login LOGINS: see secure_clients.py.
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.StringReader;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class Login {
  public static void main(String[] args) throws Exception {
    for (JsonNode login : new ObjectMapper().readTree(args[0])) {
      var name = login.get("name").asText();
      var settings = new Properties();
      settings.load(new StringReader(login.get("properties").asText()));
      System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", settings.getProperty("sasl.oauthbearer.token.endpoint.url", ""));
      try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        for (int i = 0; i < login.get("records").asInt(); i++) {
          producer.send(new ProducerRecord<>(login.get("topic").asText(), name)).get();
          Thread.sleep(100);
        }
        System.out.println(name + " ok");
      } catch (Exception failure) {
        System.out.println(name + " " + failure + " " + failure.getCause());
      }
    }
  }
}
