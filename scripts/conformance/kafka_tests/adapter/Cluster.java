package kq.kafkatests;

import static java.util.stream.Collectors.toMap;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.utils.Utils;

/** The processes of one test, for either harness. */
final class Cluster {
  static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  /** Classes of Apache Kafka whose names kq accepts in settings, because it does their work. */
  private static final Set<String> BUILT_IN = Set.of(AUTHORIZER,
      "org.apache.kafka.server.share.persister.DefaultStatePersister", "org.apache.kafka.common.replica.RackAwareReplicaSelector");

  /** The cluster of the test that is running. */
  static volatile Cluster current;

  final String id = Uuid.randomUuid().toString();
  final Map<Integer, Node> nodes = new ConcurrentSkipListMap<>();
  /** Closed with the cluster. */
  final List<AutoCloseable> resources = new ArrayList<>();
  /** Holds the data, and is deleted with the cluster. */
  final Path folder;
  /** Once the test has its result, brokers need no controlled shutdown. */
  volatile boolean testEnded;
  volatile boolean stopped;

  Cluster() throws IOException {
    folder = Files.createTempDirectory("cluster");
    current = this;
  }

  static void rejectPlugins(Map<?, ?> settings) {
    settings.forEach((key, value) -> {
      if (value.toString().matches("(.*,)?(org\\.apache\\.)?kafka\\.[\\w.]+\\.[A-Z][\\w$]+(,.*)?") && !BUILT_IN.contains(value)) {
        throw new NotApplicable("needs a Java plug-in: " + key);
      }
    });
  }

  Node add(int nodeId, boolean broker, boolean controller) {
    var node = new Node(nodeId, broker, controller, Runner.logFolder);
    var replaced = nodes.put(nodeId, node);
    if (replaced != null) resources.add(() -> replaced.stop(false));
    return node;
  }

  Stream<Node> nodes(Predicate<Node> which) {
    return nodes.values().stream().filter(which);
  }

  List<Node> runningBrokers() {
    return nodes(node -> node.broker && node.started()).toList();
  }

  Node anyBroker() {
    return runningBrokers().stream().findFirst().orElseThrow(() -> new NotApplicable("calls the controller while no broker runs"));
  }

  /** Whether all running brokers report the same topics, leaders and in-sync replicas. */
  boolean brokersAgree() {
    return runningBrokers().stream()
        .map(node -> node.metadata().topics().stream().collect(toMap(MetadataResponseTopic::name, MetadataResponseTopic::partitions)))
        .distinct().count() <= 1;
  }

  void launch(Node node) {
    if (stopped) throw new IllegalStateException("adapter: the cluster has stopped");
    try {
      node.start(id);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void startBroker(Node node) {
    launch(node);
    await("broker " + node.id, () -> node.metadata().brokers().find(node.id) != null);
  }

  void stopBroker(Node node) {
    if (node.controller) throw new NotApplicable("stops the broker half of a combined node");
    node.stop(!testEnded);
  }

  void await(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(120);
    try {
      while (!stopped && System.nanoTime() < deadline) {
        for (var node : nodes.values()) node.checkAlive();
        try {
          if (condition.getAsBoolean()) return;
        } catch (UncheckedIOException notYet) {
          // The broker does not listen yet.
        }
        Thread.sleep(80);
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("adapter: waiting for " + what, e);
    }
    throw new IllegalStateException("adapter: gave up waiting for " + what);
  }

  /** Kills the processes and deletes their data. */
  synchronized void stop() {
    if (stopped) return;
    stopped = true;
    nodes.values().forEach(node -> node.stop(false));
    resources.add(() -> Utils.delete(folder.toFile()));
    resources.forEach(resource -> Utils.closeQuietly(resource, "a resource of the cluster"));
  }
}
