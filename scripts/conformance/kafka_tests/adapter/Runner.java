package kq.kafkatests;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/**
 * Runs the test methods that standard input names, as lines of class, method and a folder for logs, separated by tabs. For each
 * method, it prints a line of JSON: the result for each set of parameters, and whether this JVM can be used again.
 */
public final class Runner implements TestExecutionListener {
  private static final long LIMIT_MS = 240_000;
  private static final String CLIENT_THREADS = ".*(kafka-producer-network|kafka-admin-client|heartbeat-thread|consumer_background).*";
  private static final PrintStream RESULTS = System.out;
  /** Receives the nodes' settings and logs, and what the test prints. */
  static volatile Path logFolder;

  private final List<Map<String, String>> results = new CopyOnWriteArrayList<>();
  private volatile long deadlineMs = System.currentTimeMillis() + LIMIT_MS;
  private volatile String variant = "";

  public static void main(String[] args) throws Exception {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
    OlderHarness.Hook.install();
    KeyPairs.install();
    // This starts a thread of the JDK now, which Kafka would otherwise blame on the first test as a leak.
    new CompletableFuture<>().orTimeout(1, TimeUnit.MILLISECONDS);
    var launcher = LauncherFactory.create();
    var input = new Scanner(System.in);
    System.setIn(InputStream.nullInputStream());
    boolean reusable = true;
    while (reusable && input.hasNextLine()) {
      var fields = input.nextLine().split("\t");
      logFolder = Files.createDirectories(Path.of(fields[2]));
      var runner = new Runner();
      try (var log = new PrintStream(logFolder.resolve("test.log").toFile())) {
        System.setOut(log);
        System.setErr(log);
        reusable = runner.run(launcher, Class.forName(fields[0]), fields[1]);
      }
      RESULTS.println(new ObjectMapper().writeValueAsString(Map.of("results", runner.results, "reusable", reusable)));
    }
    System.exit(0);
  }

  /** Returns whether the test has ended, and left no client running. */
  private boolean run(Launcher launcher, Class<?> type, String name) throws InterruptedException {
    var request = LauncherDiscoveryRequestBuilder.request()
        .selectors(Catalog.tests(type).stream().filter(m -> m.getName().equals(name)).map(m -> DiscoverySelectors.selectMethod(type, m)).toList())
        .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
        // As in Kafka's build. The older harness reads a test's parameters from its name.
        .configurationParameter("junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
        .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled").build();
    NotApplicable.reason = null;
    var thread = new Thread(() -> launcher.execute(request, this), "test");
    thread.start();
    while (thread.isAlive() && System.currentTimeMillis() < deadlineMs) thread.join(1000);
    if (thread.isAlive()) {
      var error = new TimeoutException("no result after " + LIMIT_MS / 1000 + " s");
      error.setStackTrace(thread.getStackTrace());
      reportError(error);
      return false;
    }
    return Thread.getAllStackTraces().keySet().stream().noneMatch(other -> other.getName().matches(CLIENT_THREADS));
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    String id = test.getUniqueIdObject().getLastSegment().getValue();
    variant = id.startsWith("#") ? "[" + id.substring(1) + "]" : "";
    KeyPairs.beginTest();
    NotApplicable.reason = null;
    deadlineMs = System.currentTimeMillis() + LIMIT_MS;
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    executionStarted(test);
    if (!reason.equals(NewerHarness.OTHER_TYPE)) report("skipped", reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (Cluster.current != null) Cluster.current.stop();
    var error = result.getThrowable().orElse(null);
    if (result.getStatus() == TestExecutionResult.Status.ABORTED) report("skipped", String.valueOf(error));
    else if (error != null) reportError(error);
    // A test that has caught the error may have passed because of it.
    else if (test.isTest() && NotApplicable.reason != null) report("n/a", NotApplicable.reason);
    else if (test.isTest()) report("passed", "");
  }

  private void reportError(Throwable error) {
    error.printStackTrace();
    String where = Stream.of(error.getStackTrace()).filter(frame -> frame.getClassName().endsWith("Test"))
        .findFirst().map(frame -> "line " + frame.getLineNumber() + ": ").orElse("");
    if (NotApplicable.reason != null) report("n/a", NotApplicable.reason);
    else report("failed", where + error);
  }

  private void report(String outcome, String reason) {
    results.add(Map.of("outcome", outcome, "variant", variant, "reason", "%.400s".formatted(reason.replaceAll("\\s+", " "))));
  }
}
