package kq.kafkatests;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.toMap;

import java.util.*;
import kafka.server.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.controller.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.mockito.*;
import org.mockito.invocation.InvocationOnMock;

/**
 * Objects in place of Kafka's broker and controller classes. They get their values from a node's settings or over the Kafka
 * protocol. Any call that they do not know ends the test as not applicable.
 */
final class StandIns {
  static final Object UNKNOWN = new Object();

  interface Methods {
    Object call(String method, InvocationOnMock call) throws Exception;
  }

  static <T> T standIn(Class<T> type, Methods methods) {
    return Mockito.mock(type, Mockito.withSettings().stubOnly().mockMaker(MockMakers.SUBCLASS).defaultAnswer(call -> {
      String method = call.getMethod().getName();
      if (method.equals("toString")) return type.getSimpleName();
      Object result = methods.call(method, call);
      if (result == UNKNOWN) throw new NotApplicable("calls " + type.getSimpleName() + "." + method);
      return result;
    }));
  }

  /** A stand-in for what `call` returns, which knows one method. */
  static Object with(InvocationOnMock call, String method, Methods body) {
    return standIn(call.getMethod().getReturnType(), (name, inner) -> name.equals(method) ? body.call(name, inner) : UNKNOWN);
  }

  private static Object sockets(Node node, InvocationOnMock call) {
    return with(call, "boundPort", (m, inner) -> node.port(inner.<ListenerName>getArgument(0).value()));
  }

  static KafkaBroker broker(Cluster cluster, Node node) {
    var config = new KafkaConfig(node.settings, false);
    return standIn(BrokerServer.class, (method, call) -> switch (method) {
      case "config" -> new KafkaConfig(node.settings, false);
      case "clusterId" -> cluster.id;
      case "socketServer" -> sockets(node, call);
      case "boundPort" -> node.port(call.<ListenerName>getArgument(0).value());
      case "isShutdown" -> !node.started();
      case "brokerState" -> node.started() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
      case "awaitShutdown" -> null;
      case "shutdown" -> {
        cluster.stopBroker(node);
        yield null;
      }
      case "startup" -> {
        cluster.startBroker(node);
        yield null;
      }
      case "metadataCache" -> metadataCache(cluster, node);
      case "logManager" -> LogStandIns.logManager(node, call);
      case "replicaManager" -> LogStandIns.replicaManager(node);
      case "authorizerPlugin" -> SecurityStandIns.authorizer(() -> node);
      case "tokenCache" -> SecurityStandIns.tokenCache(node, call);
      case "dataPlaneRequestProcessor" -> standIn(KafkaApis.class, (name, inner) -> switch (name) {
        case "brokerId" -> node.id;
        case "metadataCache" -> metadataCache(cluster, node);
        case "authorizerPlugin" -> SecurityStandIns.authorizer(() -> node);
        case "isConsumerGroupProtocolEnabled" -> node.settings.getProperty("group.coordinator.rebalance.protocols", "consumer").contains("consumer");
        default -> UNKNOWN;
      });
      // Tests create the offsets topic themselves, with these settings.
      case "groupCoordinator" -> with(call, "groupMetadataTopicConfigs", (m, inner) ->
          Map.of("cleanup.policy", "compact", "compression.type", "producer", "segment.bytes", "" + config.getInt("offsets.topic.segment.bytes")));
      // Methods that wait for metadata compare this offset with the controller's. It is ahead once the brokers agree.
      case "sharedServer" -> with(call, "loader", (m, loader) ->
          with(loader, "lastAppliedOffset", (n, offset) -> cluster.brokersAgree() ? Long.MAX_VALUE : Long.MIN_VALUE));
      default -> UNKNOWN;
    });
  }

  static ControllerServer controller(Cluster cluster, Node node) {
    var config = new KafkaConfig(node.settings, false);
    return standIn(ControllerServer.class, (method, call) -> switch (method) {
      case "config" -> config;
      case "clusterId" -> cluster.id;
      case "socketServer" -> sockets(node, call);
      case "authorizerPlugin" -> SecurityStandIns.authorizer(cluster::anyBroker);
      case "raftManager" -> with(call, "raftLog", (m, log) -> with(log, "endOffset", (n, end) -> new LogOffsetMetadata(1)));
      case "controller" -> standIn(Controller.class, (name, inner) -> switch (name) {
        case "isActive" -> cluster.nodes(n -> n.controller).count() == 1 ? true : UNKNOWN;
        case "findAllTopicIds" -> completedFuture(
            cluster.anyBroker().metadata().topics().stream().collect(toMap(MetadataResponseTopic::name, MetadataResponseTopic::topicId)));
        case "findTopicIds" -> completedFuture(inner.<Collection<String>>getArgument(1).stream()
            .collect(toMap(topic -> topic, topic -> new ResultOrError<>(cluster.anyBroker().topic(topic).orElseThrow().topicId()))));
        default -> UNKNOWN;
      });
      default -> UNKNOWN;
    });
  }

  private static Object metadataCache(Cluster cluster, Node node) {
    return standIn(KRaftMetadataCache.class, (method, call) -> switch (method) {
      case "hasAliveBroker" -> node.metadata().brokers().find(call.<Integer>getArgument(0)) != null;
      case "contains" -> (call.getArgument(0) instanceof TopicPartition id ? node.partition(id) : node.topic(call.getArgument(0))).isPresent();
      case "numPartitions" -> node.topic(call.getArgument(0)).map(topic -> topic.partitions().size());
      case "getLeaderAndIsr" -> node.partition(new TopicPartition(call.getArgument(0), call.getArgument(1)))
          .map(p -> new LeaderAndIsr(p.leaderId(), p.leaderEpoch(), p.isrNodes(), LeaderRecoveryState.RECOVERED, 0));
      case "getPartitionLeaderEndpoint" -> node.partition(new TopicPartition(call.getArgument(0), call.getArgument(1)))
          .map(p -> p.leaderId() < 0 ? org.apache.kafka.common.Node.noNode()
              : new org.apache.kafka.common.Node(p.leaderId(), "localhost", cluster.nodes.get(p.leaderId()).port(call.<ListenerName>getArgument(2).value())));
      default -> UNKNOWN;
    });
  }
}
