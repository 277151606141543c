package kq.zktests;

import com.google.gson.Gson;
import java.io.*;
import java.nio.file.*;
import java.util.*;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/** Runs test methods, with the input and output of the Runner for Kafka's tests. */
public final class Runner implements TestExecutionListener {
  private static final PrintStream RESULTS = System.out;
  /** Receives the servers' logs, and what the test prints. */
  static volatile Path logFolder;

  private final List<Map<String, String>> results = new ArrayList<>();
  private int startsBefore;

  public static void main(String[] args) throws Exception {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
    // ZooKeeper's build sets these for every test.
    System.setProperty("build.test.dir", Files.createTempDirectory("build").toString());
    System.setProperty("zookeeper.DigestAuthenticationProvider.superDigest", DigestAuthenticationProvider.generateDigest("super:test"));
    var launcher = LauncherFactory.create();
    var input = new Scanner(System.in);
    System.setIn(InputStream.nullInputStream());
    while (input.hasNextLine()) {
      var fields = input.nextLine().split("\t");
      logFolder = Files.createDirectories(Path.of(fields[2]));
      var runner = new Runner();
      try (var log = new PrintStream(logFolder.resolve("test.log").toFile())) {
        System.setOut(log);
        System.setErr(log);
        runner.run(launcher, Class.forName(fields[0]), fields[1]);
      }
      boolean reusable = runner.results.stream().noneMatch(result -> result.get("outcome").equals("failed"));
      RESULTS.println(new Gson().toJson(Map.of("results", runner.results, "reusable", reusable)));
    }
    System.exit(0);
  }

  private void run(Launcher launcher, Class<?> type, String name) {
    var methods = Catalog.tests(type).stream().filter(method -> method.getName().equals(name));
    launcher.execute(LauncherDiscoveryRequestBuilder.request()
        .selectors(methods.map(method -> DiscoverySelectors.selectMethod(type, method)).toList())
        .configurationParameter("junit.jupiter.execution.timeout.default", "240").build(), this);
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    startsBefore = Server.starts;
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    report(test, "skipped", reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Server.running.forEach(Server::shutdown);
    StandIns.clients.clear();
    var error = result.getThrowable().orElse(null);
    if (error != null) {
      error.printStackTrace();
      report(test, result.getStatus() == TestExecutionResult.Status.ABORTED ? "skipped" : "failed", error.toString());
    } else if (test.isTest() && Server.starts == startsBefore) report(test, "skipped", "starts no server");
    else if (test.isTest()) report(test, "passed", "");
  }

  private void report(TestIdentifier test, String outcome, String reason) {
    String variant = test.getLegacyReportingName().replaceAll("^.*?(\\[\\d+])?$", "$1");
    results.add(Map.of("outcome", outcome, "variant", variant, "reason", "%.400s".formatted(reason.replaceAll("\\s+", " "))));
  }
}
