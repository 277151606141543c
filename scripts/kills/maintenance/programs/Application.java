// The application of applications.ts, with Apache Kafka's Java client.

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Application {
  static final Duration POLL = Duration.ofSeconds(1);

  interface Step {
    void run(int number) throws Exception;
  }

  public static void main(String[] args) {
    String bootstrap = args[0], name = args[1];
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    var admin = Admin.create(settings);
    repeat("write", 100, number -> {
      long start = System.nanoTime();
      producer.send(new ProducerRecord<>(name, "" + number, "" + number)).get();
      System.out.println("acked " + number + " " + (System.nanoTime() - start) / 1_000_000);
    });
    repeat("create", 3000, number -> {
      String topic = name + "-" + number;
      admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3))).all().get();
      producer.send(new ProducerRecord<>(topic, "first")).get();
      try (var consumer = subscribe(bootstrap, topic)) {
        while (consumer.poll(POLL).isEmpty()) continue;
      }
      System.out.println("created " + number);
    });
    var consumer = subscribe(bootstrap, name);
    while (true) {
      for (var record : consumer.poll(POLL)) System.out.println("read " + record.value());
    }
  }

  static KafkaConsumer<String, String> subscribe(String bootstrap, String topic) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrap, "group.id", topic, "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  static void repeat(String job, long intervalMs, Step step) {
    var thread = new Thread(() -> {
      for (int number = 0; ; number++) {
        try {
          Thread.sleep(intervalMs);
          step.run(number);
        } catch (Exception error) {
          System.out.println("error " + job + ": " + error);
        }
      }
    });
    thread.setDaemon(true);
    thread.start();
  }
}
