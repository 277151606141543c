package kq.kafkatests;

import static kq.kafkatests.StandIns.*;
import static scala.jdk.javaapi.OptionConverters.toScala;

import java.io.File;
import java.util.*;
import java.util.stream.Stream;
import kafka.cluster.Partition;
import kafka.server.ReplicaManager;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.message.ListOffsetsRequestData.*;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.mockito.invocation.InvocationOnMock;
import scala.Option;

/** Stand-ins for a broker's replicas, which read its directories and its responses to Metadata and ListOffsets. */
final class LogStandIns {
  static Object logManager(Node node, InvocationOnMock call) {
    return with(call, "getLog", (m, inner) -> Arrays.asList(inner.getArguments()).contains(true) ? UNKNOWN : log(node, inner.getArgument(0)));
  }

  static ReplicaManager replicaManager(Node node) {
    return standIn(ReplicaManager.class, (method, call) -> switch (method) {
      case "logManager" -> logManager(node, call);
      case "localLog", "getLog" -> toScala(log(node, call.getArgument(0)));
      case "localLogOrException" -> log(node, call.getArgument(0)).orElseThrow();
      case "onlinePartition" -> node.started() ? toScala(partition(node, call.getArgument(0))) : Option.empty();
      default -> UNKNOWN;
    });
  }

  private static Optional<Partition> partition(Node node, TopicPartition id) {
    return node.partition(id).filter(p -> p.replicaNodes().contains(node.id)).map(p -> standIn(Partition.class, (method, call) -> switch (method) {
      case "leaderLogIfLocal" -> p.leaderId() == node.id ? toScala(log(node, id)) : Option.empty();
      case "leaderReplicaIdOpt" -> Option.apply(p.leaderId());
      case "getLeaderEpoch" -> p.leaderEpoch();
      default -> UNKNOWN;
    }));
  }

  /** A move between log directories ends with two renames, between which the replica has no folder of its own name. */
  private static Optional<File> folder(Node node, TopicPartition id) {
    var parents = Stream.of(node.settings.getProperty("log.dirs", node.settings.getProperty("log.dir")).split(",")).map(File::new).toList();
    for (int tries = 0;; tries++) {
      boolean isMoving = parents.stream().map(File::list).filter(Objects::nonNull).flatMap(Stream::of)
          .anyMatch(name -> name.startsWith(id + ".") && name.endsWith("-future"));
      var found = parents.stream().map(parent -> new File(parent, id.toString()).getAbsoluteFile()).filter(File::exists).findFirst();
      if (found.isPresent() || !isMoving || tries == 500) return found;
      Utils.sleep(10);
    }
  }

  private static Optional<UnifiedLog> log(Node node, TopicPartition id) {
    return folder(node, id)
        .map(directory -> standIn(UnifiedLog.class, (method, call) -> switch (method) {
          case "dir" -> directory;
          case "logStartOffset" -> offset(node, id, ListOffsetsRequest.EARLIEST_TIMESTAMP);
          case "logEndOffset" -> offset(node, id, ListOffsetsRequest.LATEST_TIMESTAMP);
          default -> UNKNOWN;
        }));
  }

  /** With the debugging replica id, a follower responds too, and the high watermark is no limit. */
  private static long offset(Node node, TopicPartition id, long timestamp) {
    var partition = new ListOffsetsPartition().setPartitionIndex(id.partition()).setTimestamp(timestamp);
    ListOffsetsResponseData response = node.send(new ListOffsetsRequestData().setReplicaId(ListOffsetsRequest.DEBUGGING_REPLICA_ID)
        .setTopics(List.of(new ListOffsetsTopic().setName(id.topic()).setPartitions(List.of(partition)))));
    return response.topics().get(0).partitions().get(0).offset();
  }
}
