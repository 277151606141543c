// Writes and reads records with the serializers of Kafka's Java client: see contents.ts.

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/** Arguments: the bootstrap server, then jobs such as "write TOPIC TYPE TEXT..." and "read TOPIC TYPE". */
public class JavaSerdes {
  record Type<T>(Serde<T> serde, Function<String, T> parse) {}

  static final Map<String, Type<?>> TYPES = Map.of(
      "long", new Type<>(Serdes.Long(), Long::valueOf),
      "int32", new Type<>(Serdes.Integer(), Integer::valueOf),
      "int16", new Type<>(Serdes.Short(), Short::valueOf),
      "double", new Type<>(Serdes.Double(), Double::valueOf),
      "float", new Type<>(Serdes.Float(), Float::valueOf),
      "text", new Type<>(Serdes.String(), text -> text));

  public static void main(String[] args) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", args[0]);
    for (String job : List.of(args).subList(1, args.length)) {
      List<String> words = List.of(job.split(" "));
      Type<?> type = TYPES.get(words.get(2));
      if (words.getFirst().equals("write")) write(config, words.get(1), type, words.subList(3, words.size()));
      else read(config, words.get(1), type);
    }
  }

  /** Each text is the key and the value of one record. */
  static <T> void write(Map<String, Object> config, String topic, Type<T> type, List<String> texts) throws Exception {
    try (var producer = new KafkaProducer<>(config, type.serde.serializer(), type.serde.serializer())) {
      for (String text : texts) {
        T value = type.parse.apply(text);
        producer.send(new ProducerRecord<>(topic, value, value)).get();
      }
    }
  }

  /** Prints "TOPIC KEY VALUE" for each record. */
  static <T> void read(Map<String, Object> config, String topic, Type<T> type) {
    try (var consumer = new KafkaConsumer<>(config, type.serde.deserializer(), type.serde.deserializer())) {
      var partitions = consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var ends = consumer.endOffsets(partitions);
      while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          System.out.println(topic + " " + record.key() + " " + record.value());
        }
      }
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }
}
