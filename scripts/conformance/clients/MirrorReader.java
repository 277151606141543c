// What MirrorMaker 2's own classes make of a mirror's topics, a line each.
//
//   MirrorReader SOURCE TARGET ALIAS GROUP

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.*;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.connect.mirror.*;

public class MirrorReader {
  public static void main(String[] args) throws Exception {
    String source = args[0], target = args[1], alias = args[2], group = args[3];
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", target));
    System.out.println("upstream " + RemoteClusterUtils.upstreamClusters(config).contains(alias));
    System.out.println("hops " + RemoteClusterUtils.replicationHops(config, alias));
    RemoteClusterUtils.translateOffsets(config, alias, group, Duration.ofSeconds(60))
        .forEach((place, next) -> System.out.println("offset " + place + " " + next.offset()));
    for (Heartbeat beat : read(target, alias + ".heartbeats", Heartbeat::deserializeRecord)) {
      System.out.println("heartbeat " + beat.sourceClusterAlias() + " " + beat.targetClusterAlias());
    }
    for (Checkpoint point : read(target, alias + ".checkpoints.internal", Checkpoint::deserializeRecord)) {
      System.out.println("checkpoint " + point.topicPartition() + " " + point.upstreamOffset());
    }
    for (OffsetSync sync : read(source, "mm2-offset-syncs.b.internal", OffsetSync::deserializeRecord)) {
      System.out.println("sync " + sync.topicPartition() + " " + sync.upstreamOffset() + " " + sync.downstreamOffset());
    }
  }

  /** Each record, written again by the class that read it, has to have the same bytes. */
  static <T> List<T> read(String server, String topic, Function<ConsumerRecord<byte[], byte[]>, T> reader) throws Exception {
    List<T> all = new ArrayList<>();
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", server), bytes, bytes)) {
      var place = new TopicPartition(topic, 0);
      consumer.assign(List.of(place));
      consumer.seekToBeginning(List.of(place));
      long end = consumer.endOffsets(List.of(place)).get(place);
      while (consumer.position(place) < end) {
        for (var record : consumer.poll(Duration.ofMillis(200))) {
          T read = reader.apply(record);
          if (!Arrays.equals(record.key(), written(read, "recordKey"))
              || !Arrays.equals(record.value(), written(read, "recordValue"))) {
            throw new IllegalStateException("other bytes at offset " + record.offset() + " of " + topic);
          }
          all.add(read);
        }
      }
    }
    return all;
  }

  static byte[] written(Object read, String part) throws Exception {
    Method method = read.getClass().getDeclaredMethod(part);
    method.setAccessible(true);
    return (byte[]) method.invoke(read);
  }
}
