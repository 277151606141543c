// An exactly-once word count in Kafka Streams, and the program that feeds and checks it.
//
//   ExactWordCount count PROPERTIES STATE_DIR PROTOCOL PORT   runs one instance
//   ExactWordCount check PROPERTIES STOP_FILE                 writes lines until that file exists

import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class ExactWordCount {
  public static void main(String[] args) throws Exception {
    Properties config = Utils.loadProps(args[1]);
    if (args[0].equals("count")) count(config, args[2], args[3], args[4]);
    else check(config, Path.of(args[2]));
  }

  static void count(Properties config, String stateDir, String protocol, String port) throws Exception {
    config.putAll(Map.of(
        "application.id", "words",
        "group.protocol", protocol,
        "processing.guarantee", "exactly_once_v2",
        "state.dir", stateDir,
        "application.server", "127.0.0.1:" + port,
        "num.stream.threads", "2",
        "commit.interval.ms", "1000",
        // Without the cache, each word produces one count.
        "statestore.cache.max.bytes", "0"));
    var builder = new StreamsBuilder();
    builder.stream("lines", Consumed.with(Serdes.String(), Serdes.String()))
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
        .count(Materialized.as("counts"))
        .toStream().to("counts", Produced.with(Serdes.String(), Serdes.Long()));
    var streams = new KafkaStreams(builder.build(), config);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
      return null;
    });
    Runtime.getRuntime().addShutdownHook(new Thread(() ->
        streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP))));
    streams.start();
    // Prints how many partitions the instances have, as interactive queries see them.
    for (; streams.state().isRunningOrRebalancing(); Thread.sleep(1000)) {
      var instances = List.copyOf(streams.metadataForAllStreamsClients());
      System.out.printf("%d active, %d standby%n",
          instances.stream().mapToInt(each -> each.topicPartitions().size()).sum(),
          instances.stream().mapToInt(each -> each.standbyTopicPartitions().size()).sum());
    }
  }

  /** The committed counts of each word must be 1, 2, 3 and so on, up to the number that was written. */
  static void check(Properties config, Path stopFile) throws Exception {
    config.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest", "delivery.timeout.ms", "900000"));
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new LongDeserializer());
    consumer.assign(List.of(new TopicPartition("counts", 0)));
    var random = new Random(1);
    Map<String, Long> written = new HashMap<>(), counted = new HashMap<>();
    // A duplicate could still follow the last expected count.
    for (int quietRounds = 0; quietRounds < 10;) {
      boolean isWriting = !Files.exists(stopFile);
      for (int i = 0; isWriting && i < 20; i++) {
        var words = random.ints(5, 0, 200).mapToObj(number -> "w" + number).toList();
        words.forEach(word -> written.merge(word, 1L, Long::sum));
        producer.send(new ProducerRecord<>("lines", "k" + i, String.join(" ", words)), (metadata, error) -> {
          if (error != null) fail("cannot write a line: " + error);
        });
      }
      // Polls throughout, because a consumer that sleeps between polls can keep trying a dead leader.
      long roundEndNs = System.nanoTime() + 500_000_000;
      for (boolean hasMore = true; hasMore || System.nanoTime() < roundEndNs;) {
        var records = consumer.poll(Duration.ofMillis(50));
        hasMore = !records.isEmpty();
        for (var record : records) {
          long expected = counted.merge(record.key(), 1L, Long::sum);
          if (record.value() != expected || expected > written.get(record.key())) {
            fail(record.key() + " has the count " + record.value() + " after " + (expected - 1) + ", of " + written.get(record.key()));
          }
        }
      }
      System.out.println(total(counted) + " " + total(written));
      if (!isWriting && counted.equals(written)) quietRounds++;
    }
    System.exit(0);
  }

  static long total(Map<String, Long> counts) {
    return counts.values().stream().mapToLong(count -> count).sum();
  }

  static void fail(String problem) {
    System.err.println(problem);
    Runtime.getRuntime().halt(1);
  }
}
