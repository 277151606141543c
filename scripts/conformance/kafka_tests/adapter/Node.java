package kq.kafkatests;

import static java.util.stream.Collectors.joining;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.message.MetadataResponseData.*;
import org.apache.kafka.common.protocol.ApiMessage;

/** One server process, of kq or of Apache Kafka. */
final class Node {
  /** The name of the listener and the super user that the adapter adds to a secured broker. */
  static final String OWN_LISTENER = "ADAPTER", OWN_USER = "adapter";
  private static final boolean IS_KAFKA = Boolean.getBoolean("adapter.kafka");
  private static final List<String> SECURITY_FILES = List.of("java.security.auth.login.config", "java.security.krb5.conf");
  private static final int FIRST_PORT = 10_000, PORT_COUNT = 10_000;
  private static int portsTaken;

  final int id;
  final boolean broker;
  final boolean controller;
  final Properties settings = new Properties();
  /** Arguments of `kafka-storage format --add-scram`. */
  final List<String> scramUsers = new ArrayList<>();
  /** Whether kq gets formatted storage even without such users. Apache Kafka always does. */
  boolean formatted;
  private final Map<String, Integer> ports = new HashMap<>();
  private final Path file;
  private final Path log;
  private String adapterListener;
  private volatile Process process;

  Node(int id, boolean broker, boolean controller, Path folder) {
    this.id = id;
    this.broker = broker;
    this.controller = controller;
    file = folder.resolve(id + ".properties");
    log = folder.resolve(id + ".log");
  }

  /** The port of a listener. Ports rotate, so that a client left over from one test does not reach the next cluster. */
  int port(String listener) {
    return ports.computeIfAbsent(listener, name -> FIRST_PORT + portsTaken++ % PORT_COUNT);
  }

  /** Adds settings whose values may be parsed already. */
  void configure(Map<?, ?> values) {
    values.forEach((key, value) -> settings.put(key,
        value instanceof Password password ? password.value()
            : value instanceof Class<?> type ? type.getName()
            : value instanceof List<?> list ? list.stream().map(String::valueOf).collect(joining(",")) : String.valueOf(value)));
  }

  void append(String key, String separator, String value) {
    settings.merge(key, value, (old, added) -> old + separator + added);
  }

  List<String> listeners() {
    return Stream.of(settings.getProperty("listeners").split(",")).map(listener -> listener.split(":")[0].trim()).toList();
  }

  /** Moves all listeners to loopback and to our ports, and makes sure that the adapter can use one of them. */
  void bindListeners() {
    boolean hasAcls = !settings.getProperty("authorizer.class.name", "").isEmpty();
    if (hasAcls) append("super.users", ";", "User:" + OWN_USER);
    adapterListener = listeners().get(0);
    boolean isSecured = broker && (hasAcls || !listeners().stream().map(protocols()::get).allMatch("PLAINTEXT"::equals));
    // The tests with such a listener count the listeners.
    if (isSecured && !hasAcls && listeners().contains("INTERNAL") && "PLAINTEXT".equals(protocols().get("INTERNAL"))) {
      adapterListener = "INTERNAL";
    } else if (isSecured) {
      adapterListener = OWN_LISTENER;
      append("listeners", ",", OWN_LISTENER);
      requireLogin(OWN_LISTENER, OWN_USER);
    }
    settings.put("listeners", listeners().stream().map(name -> name + "://localhost:" + port(name)).collect(joining(",")));
    settings.remove("advertised.listeners");
  }

  /** Makes a listener accept only this user, with SASL/PLAIN. */
  void requireLogin(String listener, String user) {
    var protocols = protocols();
    protocols.put(listener, "SASL_PLAINTEXT");
    settings.put("listener.security.protocol.map", protocols.entrySet().stream().map(e -> e.getKey() + ":" + e.getValue()).collect(joining(",")));
    String prefix = "listener.name." + listener.toLowerCase();
    settings.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
    settings.put(prefix + ".plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%1$s\" password=\"%2$s\" user_%1$s=\"%2$s\";"
            .formatted(user, Connection.PASSWORD));
  }

  private Map<String, String> protocols() {
    var protocols = new LinkedHashMap<String, String>();
    for (var pair : settings.getProperty("listener.security.protocol.map").split(",")) protocols.put(pair.split(":")[0].trim(), pair.split(":")[1].trim());
    return protocols;
  }

  /** Whether the test expects this node to run. */
  boolean started() {
    return process != null;
  }

  void start(String clusterId) throws IOException {
    if (started()) return;
    if (!IS_KAFKA) {
      settings.put("cluster.id", clusterId);
      // The tests assume Kafka's defaults.
      settings.putIfAbsent("default.replication.factor", "1");
      settings.putIfAbsent("min.insync.replicas", "1");
      settings.putIfAbsent("sasl.oauthbearer.allow.unverified.issuer", "true");
    }
    try (var out = Files.newOutputStream(file)) {
      settings.store(out, null);
    }
    if (IS_KAFKA || formatted || !scramUsers.isEmpty()) {
      var format = new ArrayList<>(List.of("format", "--ignore-formatted", "--cluster-id=" + clusterId, "-c", file.toString()));
      scramUsers.forEach(user -> format.add("--add-scram=" + user));
      kafka.tools.StorageTool.execute(format.toArray(String[]::new), new PrintStream(OutputStream.nullOutputStream()));
    }
    var command = Stream.concat(System.getProperty("adapter.command").lines(), Stream.of(file.toString())).toList();
    var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    String flags = SECURITY_FILES.stream().filter(System.getProperties()::containsKey).map(key -> "-D" + key + "=" + System.getProperty(key)).collect(joining(" "));
    if (!flags.isEmpty()) builder.environment().put(IS_KAFKA ? "JAVA_TOOL_OPTIONS" : "KAFKA_OPTS", flags);
    process = builder.start();
  }

  /** Throws, with the end of the log, if the process has ended by itself. */
  void checkAlive() throws IOException {
    var running = process;
    if (running == null || running.isAlive()) return;
    process = null;
    var lines = Files.readAllLines(log);
    throw new IllegalStateException("node " + id + " exited: " + String.join(" | ", lines.subList(Math.max(0, lines.size() - 1), lines.size())));
  }

  /** Stops the process with SIGTERM, or with SIGKILL if it need not be clean. */
  void stop(boolean clean) {
    var running = process;
    if (running == null) return;
    process = null;
    try {
      if (clean) running.destroy();
      if (!clean || !running.waitFor(40, TimeUnit.SECONDS)) running.destroyForcibly().waitFor();
    } catch (InterruptedException e) {
      running.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  /** Sends a request to this broker, with all permissions. */
  <T extends ApiMessage> T send(ApiMessage request) {
    if (!started()) throw new NotApplicable("reads the memory of a stopped broker");
    try (var connection = new Connection(port(adapterListener), adapterListener.equals(OWN_LISTENER) ? OWN_USER : null)) {
      return connection.send(request);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** This broker's own view of all topics and brokers, with the partitions in order. */
  MetadataResponseData metadata() {
    MetadataResponseData view = send(new MetadataRequestData().setTopics(null).setAllowAutoTopicCreation(false));
    view.topics().forEach(topic -> topic.partitions().sort(Comparator.comparing(MetadataResponsePartition::partitionIndex)));
    return view;
  }

  Optional<MetadataResponseTopic> topic(String name) {
    return Optional.ofNullable(metadata().topics().find(name)).filter(topic -> !topic.partitions().isEmpty());
  }

  Optional<MetadataResponsePartition> partition(TopicPartition id) {
    return topic(id.topic()).flatMap(topic -> topic.partitions().stream().filter(p -> p.partitionIndex() == id.partition()).findFirst());
  }
}
