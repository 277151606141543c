// Warns about Java code that Kafka would load and kq does not: plug-ins, metric reporters
// and agents. Plug-ins that protect something stop the start (missing_protection.ts).

const CLASS_SETTING = /\.(class|classes|class\.name|reporters|providers)$/;
/** Kafka's own classes, whose work kq does itself. */
const BUILT_IN = /^(org\.apache\.)?kafka\./;
/** The variables that Kafka's start scripts and the JVM take options from. */
const JVM_VARIABLES = [
  "KAFKA_OPTS",
  "KAFKA_JMX_OPTS",
  "KAFKA_HEAP_OPTS",
  "KAFKA_JVM_PERFORMANCE_OPTS",
  "EXTRA_ARGS",
  "JAVA_TOOL_OPTIONS",
];

/** @param withoutEffect The given settings that kq does not read. */
export function pluginWarnings(
  texts: ReadonlyMap<string, string>,
  withoutEffect: readonly string[],
): string[] {
  return withoutEffect.filter((key) => CLASS_SETTING.test(key)).flatMap((key) =>
    texts.get(key)!.split(",").map((name) => name.trim())
      .filter((name) => name !== "" && !BUILT_IN.test(name))
      .map((name) =>
        `${key}: ${name} does not run, because kq loads no Java classes` +
        (key.endsWith("reporters") ? "; scrape /metrics (http.listeners)" : "")
      )
  );
}

export function agentWarnings(
  env: (name: string) => string | undefined,
): string[] {
  return JVM_VARIABLES.flatMap((name) =>
    // An agent's options may hold a secret.
    [...(env(name) ?? "").matchAll(
      /-(?:javaagent|agentpath|agentlib):([^\s=]+)/g,
    )]
      .map(([, agent]) =>
        `${name}: the Java agent ${agent} does not run, because kq has no JVM` +
        (/jmx|prometheus/i.test(agent)
          ? "; set http.listeners to serve /metrics on its port"
          : "")
      )
  );
}
