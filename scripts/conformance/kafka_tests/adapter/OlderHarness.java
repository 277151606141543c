package kq.kafkatests;

import static java.util.stream.Collectors.joining;
import static net.bytebuddy.matcher.ElementMatchers.*;

import java.io.*;
import java.lang.invoke.MethodHandles;
import java.net.InetAddress;
import java.util.*;
import kafka.server.*;
import kafka.utils.TestInfoUtils;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.description.annotation.AnnotationDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.implementation.*;
import net.bytebuddy.pool.TypePool;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.utils.*;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.*;
import scala.Option;

/** The two factories of servers for tests that extend QuorumTestHarness: `newQuorum` and `createBroker`. */
public final class OlderHarness extends KRaftQuorumImplementation {
  private static final String BUILDER = "principal.builder.class";
  /** Principal builders whose result depends only on the listener, so that a `LoginProxy` can do their work. */
  private static final String BY_LISTENER = "kafka\\.api\\.(AbstractAuthorizerIntegrationTest|PlaintextEndToEndAuthorizationTest)\\$.*Builder";

  private final Cluster cluster;
  private final Node controller;

  /** Changes QuorumTestHarness before the JVM loads it, and tells the cluster when a test has ended. */
  public static final class Hook implements AfterTestExecutionCallback {
    static void install() throws IllegalAccessException {
      var types = TypePool.Default.ofSystemLoader();
      var factory = types.describe("kq.kafkatests.OlderHarness").resolve().getDeclaredMethods().filter(named("newQuorum")).getOnly();
      var harness = new ByteBuddy()
          .redefine(types.describe("kafka.server.QuorumTestHarness").resolve(), ClassFileLocator.ForClassLoader.ofSystemLoader())
          .annotateType(AnnotationDescription.Builder.ofType(ExtendWith.class).defineTypeArray("value", Hook.class).build())
          .method(named("newKRaftQuorum").and(takesArguments(2))).intercept(MethodCall.invoke(factory).withThis().withAllArguments())
          // These wait for leaked threads. The runner starts a new JVM instead.
          .method(namedOneOf("setUpClass", "tearDownClass")).intercept(StubMethod.INSTANCE);
      MethodHandles.privateLookupIn(KafkaConfig.class, MethodHandles.lookup()).defineClass(harness.make().getBytes());
    }

    @Override
    public void afterTestExecution(ExtensionContext context) {
      Cluster.current.testEnded = true;
    }
  }

  private OlderHarness(QuorumTestHarness test, Cluster cluster, Node controller) {
    super(StandIns.controller(cluster, controller), test.faultHandlerFactory(), cluster.folder.toFile(), null, cluster.id, test, test.faultHandler());
    this.cluster = cluster;
    this.controller = controller;
  }

  public static KRaftQuorumImplementation newQuorum(QuorumTestHarness test, TestInfo info, Properties overrides) throws IOException {
    if (test.metadataVersion().isLessThan(MetadataVersion.LATEST_PRODUCTION)) throw new NotApplicable("needs metadata.version " + test.metadataVersion());
    if (!TestInfoUtils.isTransactionV2Enabled(info)) throw new NotApplicable("needs transaction.version=1");
    var given = test.kraftControllerConfigs(info).head();
    given.putAll(overrides);
    var cluster = new Cluster();
    var node = cluster.add(Integer.parseInt(given.getProperty("node.id", "1000")), false, true);
    node.configure(given);
    node.configure(Map.of("node.id", node.id, "process.roles", "controller", "log.dirs", cluster.folder.resolve("controller"),
        "listeners", "CONTROLLER", "controller.listener.names", "CONTROLLER",
        "listener.security.protocol.map", "CONTROLLER:" + test.controllerListenerSecurityProtocol(),
        "controller.quorum.voters", node.id + "@localhost:" + node.port("CONTROLLER")));
    // Only brokers connect to this listener.
    if (removeBuilders(node)) node.append("super.users", ";", KafkaPrincipal.ANONYMOUS.toString());
    Cluster.rejectPlugins(node.settings);
    node.bindListeners();
    test.addFormatterSettings(new Formatter() {
      @Override
      public Formatter setScramArguments(List<String> users) {
        node.scramUsers.addAll(users);
        return this;
      }
    });
    cluster.launch(node);
    return new OlderHarness(test, cluster, node);
  }

  @Override
  public KafkaBroker createBroker(KafkaConfig config, Time time, boolean startup, Option<String> threadNamePrefix) {
    if (time != Time.SYSTEM) throw new NotApplicable("sets the broker's clock");
    var node = cluster.add(config.nodeId(), true, false);
    node.configure(config.originals());
    node.settings.put("controller.quorum.voters", controller.settings.get("controller.quorum.voters"));
    node.settings.remove("unstable.feature.versions.enable");
    boolean needsProxies = removeBuilders(node);
    Cluster.rejectPlugins(node.settings);
    node.bindListeners();
    node.settings.put("advertised.listeners", node.settings.get("listeners"));
    // The tests' certificates have no extensions, so kq can present them to clients, but cannot verify another broker's.
    if (needsProxies || config.interBrokerSecurityProtocol().name.endsWith("SSL") && node.listeners().contains(Node.OWN_LISTENER)) {
      node.settings.remove("security.inter.broker.protocol");
      node.configure(Map.of("inter.broker.listener.name", Node.OWN_LISTENER, "sasl.mechanism.inter.broker.protocol", "PLAIN"));
    }
    if (needsProxies) {
      node.settings.put("listeners", node.listeners().stream().map(name -> name + "://localhost:" + addProxy(node, name, config)).collect(joining(",")));
    }
    var broker = StandIns.broker(cluster, node);
    if (startup) broker.startup();
    return broker;
  }

  private static boolean removeBuilders(Node node) {
    return node.settings.values().removeIf(value -> value.toString().matches(BY_LISTENER));
  }

  /** Puts a proxy on the listener's advertised port, and returns the port that the broker is to bind. */
  private int addProxy(Node node, String listener, KafkaConfig config) {
    if (listener.equals(Node.OWN_LISTENER)) return node.port(listener);
    var settings = config.originals();
    var builder = settings.getOrDefault("listener.name." + listener.toLowerCase() + "." + BUILDER, settings.get(BUILDER));
    try {
      String user = Utils.newInstance(builder.toString(), KafkaPrincipalBuilder.class)
          .build(new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener)).getName();
      node.requireLogin(listener, user);
      int port = node.port(listener + " behind its proxy");
      cluster.resources.add(new LoginProxy(node.port(listener), port, user));
      return port;
    } catch (IOException | ClassNotFoundException e) {
      throw new IllegalStateException("adapter: cannot start the proxy of " + listener, e);
    }
  }

  @Override
  public void shutdown() {
    cluster.stop();
  }
}
