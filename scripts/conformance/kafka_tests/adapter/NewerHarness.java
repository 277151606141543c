package kq.kafkatests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.*;

import java.io.IOException;
import java.util.*;
import java.util.function.Predicate;
import java.util.stream.*;
import kafka.server.ControllerServer;
import kafka.server.KafkaBroker;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.*;
import org.apache.kafka.common.test.api.*;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.fault.FaultHandlerException;

/** The cluster of a test that takes a ClusterInstance (@ClusterTest), made of external processes. */
public final class NewerHarness implements ClusterInstance {
  public static final String OTHER_TYPE = "runs with the other cluster type";
  private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\""
      .formatted(JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD);
  private static final String USERS = " user_%s=\"%s\" user_%s=\"%s\"".formatted(
      JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD, JaasUtils.KAFKA_PLAIN_USER1, JaasUtils.KAFKA_PLAIN_USER1_PASSWORD);

  private final ClusterConfig config;
  private final Map<Integer, KafkaBroker> brokers = new TreeMap<>();
  private final Map<Integer, ControllerServer> controllers = new TreeMap<>();
  private Type type;
  private Cluster cluster;
  private SslManager ssl;
  private volatile boolean started;

  public NewerHarness(ClusterConfig config, Type type) {
    // Tests default to a metadata version that is not released yet. Both servers run the latest released one.
    var release = MetadataVersion.LATEST_PRODUCTION;
    this.config = release.isLessThan(config.metadataVersion()) ? ClusterConfig.builder(config).setMetadataVersion(release).build() : config;
    this.type = type;
  }

  /** Lays the nodes out, and starts them unless the test wants to. */
  public void prepare(Class<?> test) throws IOException {
    cluster = new Cluster();
    rejectWhatCannotRun();
    // A broker cannot stop without the controller in its process, so tests that stop brokers get separate controllers.
    // So do tests that ask for them and look at them. All others get combined nodes, which are cheaper.
    boolean separate = mentions(test, "shutdownBroker", "restartBroker", "awaitShutdown", "TransactionsTestHelper")
        || type == Type.KRAFT && mentions(test, "bootstrapControllers", "controllerIds", "controllerBoundPorts", "controllerListenerName");
    type = separate ? Type.KRAFT : Type.CO_KRAFT;
    int firstController = separate ? TestKitDefaults.CONTROLLER_ID_OFFSET : 0;
    var controllerIds = IntStream.range(firstController, firstController + config.numControllers()).boxed().toList();
    Stream.concat(IntStream.range(0, config.numBrokers()).boxed(), controllerIds.stream()).distinct()
        .forEach(id -> cluster.add(id, id < config.numBrokers(), controllerIds.contains(id)));
    for (var node : cluster.nodes.values()) {
      configure(node);
      // A broker is listed as an observer with the directory id that formatting gives it.
      node.formatted = !node.controller;
      if (node.broker) brokers.put(node.id, StandIns.broker(cluster, node));
      if (node.controller) controllers.put(node.id, StandIns.controller(cluster, node));
    }
    if (config.isAutoStart()) start();
  }

  private void rejectWhatCannotRun() {
    var release = MetadataVersion.LATEST_PRODUCTION;
    if (config.metadataVersion().isLessThan(release)) throw new NotApplicable("needs metadata.version " + config.metadataVersion());
    config.features().forEach((feature, level) -> {
      if (level != feature.defaultLevel(release)) throw new NotApplicable("needs " + feature.featureName() + "=" + level);
    });
    if (config.standalone()) throw new NotApplicable("needs a dynamic quorum");
    Cluster.rejectPlugins(config.serverProperties());
  }

  /** Whether the compiled top-level class names one of these methods or classes. */
  private static boolean mentions(Class<?> test, String... names) throws IOException {
    try (var in = test.getResourceAsStream("/" + test.getName().split("\\$")[0].replace('.', '/') + ".class")) {
      return Stream.of(names).anyMatch(new String(in.readAllBytes(), ISO_8859_1)::contains);
    }
  }

  private void configure(Node node) {
    var settings = node.settings;
    String client = clientListener().value();
    String quorum = controllerListenerName().value();
    settings.put("inter.broker.listener.name", client);
    settings.put("controller.listener.names", quorum);
    settings.put("listener.security.protocol.map",
        client + ":" + config.brokerSecurityProtocol() + "," + quorum + ":" + config.controllerSecurityProtocol());
    settings.put("listeners", !node.controller ? client + "://" : !node.broker ? quorum + "://" : client + "://," + quorum + "://");
    settings.put("log.cleaner.dedupe.buffer.size", "2097152");
    secure(node, client, config.brokerSecurityProtocol());
    secure(node, quorum, config.controllerSecurityProtocol());
    settings.putAll(config.serverProperties());
    var perNode = config.perServerOverrideProperties();
    if (node.controller) settings.putAll(perNode.getOrDefault(node.id % TestKitDefaults.CONTROLLER_ID_OFFSET + TestKitDefaults.CONTROLLER_ID_OFFSET, Map.of()));
    settings.putAll(perNode.getOrDefault(node.id, Map.of()));

    node.bindListeners();
    settings.put("node.id", "" + node.id);
    settings.put("process.roles", !node.controller ? "broker" : !node.broker ? "controller" : "broker,controller");
    settings.put("controller.quorum.voters",
        cluster.nodes(n -> n.controller).map(n -> n.id + "@localhost:" + n.port(quorum)).collect(joining(",")));
    settings.put("log.dirs", IntStream.range(0, node.broker ? config.numDisksPerBroker() : 1)
        .mapToObj(disk -> cluster.folder.resolve("node" + node.id + "_data" + disk).toString()).collect(joining(",")));
  }

  /** Gives a listener the users and certificates that the tests' clients expect. */
  private void secure(Node node, String listener, SecurityProtocol protocol) {
    var settings = node.settings;
    if (protocol.name.startsWith("SASL")) {
      for (var key : List.of("sasl.enabled.mechanisms", "sasl.mechanism.inter.broker.protocol", "sasl.mechanism.controller.protocol")) {
        settings.put(key, "PLAIN");
      }
      settings.put("listener.name." + listener.toLowerCase() + ".plain.sasl.jaas.config", LOGIN + USERS + ";");
      settings.put("authorizer.class.name", Cluster.AUTHORIZER);
      settings.put("super.users", "User:" + JaasUtils.KAFKA_PLAIN_ADMIN);
    }
    if (protocol.name.endsWith("SSL")) {
      if (ssl == null) {
        ssl = new SslManager();
        cluster.resources.add(ssl::close);
      }
      node.configure(ssl.createSslConfig());
    }
  }

  @Override
  public void start() {
    if (started) return;
    started = true;
    cluster.nodes(n -> n.controller).forEach(cluster::launch);
    cluster.nodes(n -> !n.controller).forEach(cluster::launch);
    waitForReadyBrokers();
  }

  @Override
  public void waitForReadyBrokers() {
    var running = cluster.runningBrokers();
    for (var node : running) {
      cluster.await("broker " + node.id, () -> {
        var known = node.metadata().brokers();
        return running.stream().allMatch(other -> known.find(other.id) != null);
      });
    }
  }

  @Override
  public void restartBroker(int id, Map<String, Object> changes) {
    shutdownBroker(id);
    cluster.nodes.get(id).configure(changes);
    brokers.put(id, StandIns.broker(cluster, cluster.nodes.get(id)));
    startBroker(id);
  }

  @Override
  public void restartBrokersWithSwappedClientListenerPorts(int first, int second) {
    throw new NotApplicable("swaps ports");
  }

  @Override
  public void waitTopicDeletion(String topic) {
    for (var node : cluster.runningBrokers()) {
      cluster.await("the deletion of " + topic, () -> node.metadata().topics().find(topic) == null);
    }
  }

  @Override
  public void waitAcls(AclBindingFilter filter, Collection<AccessControlEntry> entries) throws InterruptedException {
    for (var node : cluster.runningBrokers()) {
      org.apache.kafka.test.TestUtils.waitForCondition(
          () -> SecurityStandIns.acls(node, filter).stream().map(AclBinding::entry).collect(toSet()).equals(Set.copyOf(entries)),
          "expected the ACLs " + entries);
    }
  }

  @Override
  public Map<String, Object> setClientSslConfig(Map<String, Object> given) {
    var settings = new HashMap<>(given);
    var protocol = config.brokerSecurityProtocol();
    if (!protocol.name.endsWith("SSL")) return settings;
    settings.putIfAbsent("security.protocol", protocol.name);
    settings.putAll(ssl.createClientSslConfig());
    settings.put("ssl.endpoint.identification.algorithm", "");
    if (protocol == SecurityProtocol.SASL_SSL) {
      settings.putIfAbsent("sasl.mechanism", "PLAIN");
      settings.putIfAbsent("sasl.jaas.config", LOGIN + ";");
    }
    return settings;
  }

  private String addresses(Predicate<Node> which, ListenerName listener) {
    return cluster.nodes(which).map(node -> "localhost:" + node.port(listener.value())).collect(joining(","));
  }

  @Override public void stop() { cluster.stop(); }
  @Override public void startBroker(int id) { cluster.startBroker(cluster.nodes.get(id)); }
  @Override public void shutdownBroker(int id) { cluster.stopBroker(cluster.nodes.get(id)); }
  @Override public String bootstrapServers() { return addresses(n -> n.broker, clientListener()); }
  @Override public String bootstrapControllers() { return addresses(n -> n.controller, controllerListenerName()); }
  @Override public Type type() { return type; }
  @Override public ClusterConfig config() { return config; }
  @Override public String clusterId() { return cluster.id; }
  @Override public Map<Integer, KafkaBroker> brokers() { return brokers; }
  @Override public Map<Integer, ControllerServer> controllers() { return controllers; }
  @Override public Set<Integer> controllerIds() { return controllers.keySet(); }
  @Override public ListenerName clientListener() { return config.brokerListenerName(); }
  @Override public ListenerName controllerListenerName() { return config.controllerListenerName(); }
  @Override public boolean started() { return started; }
  @Override public boolean stopped() { return cluster.stopped; }
  @Override public Optional<FaultHandlerException> firstFatalException() { throw new NotApplicable("reads the fault handler"); }
  @Override public Optional<FaultHandlerException> firstNonFatalException() { throw new NotApplicable("reads the fault handler"); }
}
