// Completes the names of settings in a shell. The tables are loaded only then.

import type { Completer } from "../cli/args/flags.ts";

/**
 * @param suffix `=` if a value follows.
 * @param type The type of entity; by default, the command's first argument.
 */
export function completeSettings(suffix: "" | "=", type?: "topic"): Completer {
  return async ({ args }) =>
    (await namesOf(type ?? args[0] ?? "", suffix === "=")).map((name) =>
      name + suffix
    );
}

async function namesOf(
  type: string,
  isChange: boolean,
): Promise<readonly string[]> {
  switch (type.replace(/s$/, "")) {
    case "topic":
      return (await import("../../platform/config/topic/topic_config.ts"))
        .topicConfig.keys;
    case "group":
      return (await import("../../platform/config/group/group_config.ts"))
        .groupConfig.keys;
    case "broker": {
      const { brokerConfig } = await import(
        "../../platform/config/broker/broker_config.ts"
      );
      return brokerConfig.keys.filter((key) =>
        !isChange || (brokerConfig.row(key)!.dynamic ?? "no") !== "no"
      );
    }
    default:
      return [];
  }
}
