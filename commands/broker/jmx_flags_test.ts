import { equal, match } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";

await loadLazyModules();

const JMX = "-Dcom.sun.management.jmxremote";
const printConfig = (env: Record<string, string>) =>
  runCommand(["broker", "start", "--print-config"], { env });

Deno.test("a JVM flag that protects JMX is honored, or stops the start", async () => {
  const honored = await printConfig({
    JMX_PORT: "1",
    JAVA_TOOL_OPTIONS:
      `${JMX}.authenticate=true ${JMX}.password.file=/users ${JMX}.access.file=/access`,
  });
  match(honored.stdout, /^jmx\.password\.file=/m);
  match(honored.stdout, /^jmx\.access\.file=/m);
  for (
    const flag of [
      "authenticate=true",
      "login.config=Ldap",
      "ssl.config.file=/ssl",
    ]
  ) {
    const KAFKA_JMX_OPTS = `${JMX}.${flag}`;
    match(
      (await printConfig({ JMX_PORT: "1", KAFKA_JMX_OPTS })).stderr,
      /asks for protection/,
    );
    equal((await printConfig({ KAFKA_JMX_OPTS })).exitCode, 0);
  }
  const coordinator = await runCommand(["coordinator", "start"], {
    env: { JMXPORT: "1", JMXAUTH: "true" },
  });
  match(coordinator.stderr, /authenticate asks for protection/);
});
