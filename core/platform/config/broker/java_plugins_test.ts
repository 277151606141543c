import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";
import { agentWarnings } from "./java_plugins.ts";

Deno.test("a metric reporter that does not run is named", () => {
  const { doubts } = loadBrokerConfig({
    overrides: [
      "metric.reporters=org.apache.kafka.common.metrics.JmxReporter,a.Reporter",
    ],
  });
  strictEqual(doubts.length, 1);
  match(doubts[0], /^metric.reporters: a.Reporter does not run/);
});

Deno.test("a Java agent is named without its options", () => {
  const env = new Map([[
    "KAFKA_OPTS",
    "-Xss1m -javaagent:/a.jar=token=secret",
  ]]);
  deepStrictEqual(agentWarnings((name) => env.get(name)), [
    "KAFKA_OPTS: the Java agent /a.jar does not run, because kq has no JVM",
  ]);
});
