// Writes a record by each configuration: see logins_clients.ts.

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class Logins {
  public static void main(String[] args) throws Exception {
    var type = new TypeReference<List<Map<String, Object>>>() {};
    for (var config : new ObjectMapper().readValue(args[1], type)) {
      config.put("max.block.ms", "15000");
      config.put("enable.idempotence", "false");
      try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
        producer.send(new ProducerRecord<>(args[0], "x")).get();
        System.out.println("written");
      } catch (Exception error) {
        System.out.println((error + " " + error.getCause()).replace('\n', ' '));
      }
    }
  }
}
