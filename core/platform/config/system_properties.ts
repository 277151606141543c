// The `-Dkey=value` flags that a Java program would get from the environment.

import type { Process } from "../host/host.ts";
import type { Setting } from "./coordinator/coordinator_config_load.ts";

interface Environment {
  readonly process: Pick<Process, "env">;
}

/** Every JVM reads the first two before its command line, and the last one after it. */
const withJvmVariables = (
  variables: readonly string[],
) => ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", ...variables, "_JAVA_OPTIONS"];

/** The `-Dkey=value` flags in environment variables, in the order in which they apply. */
export function systemProperties(
  context: Environment,
  variables: readonly string[],
): Setting[] {
  return withJvmVariables(variables).flatMap((source) =>
    (context.process.env(source)?.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [])
      .flatMap(
        (word) => {
          const [, key, text = ""] = /^-D([^=]+)(?:=(.*))?$/s
            .exec(word.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2")) ?? [];
          return key === undefined ? [] : [{ key, text, source }];
        },
      )
  );
}

/** The JAAS file that these flags name. */
export function jaasPath(
  context: Environment,
  variables: readonly string[],
): string | undefined {
  return systemProperties(context, variables)
    .findLast(({ key }) => key === "java.security.auth.login.config")
    // Java also accepts "==FILE" and a file URL.
    ?.text.replace(/^=?(file:(\/\/)?)?/, "");
}
