// A setting is marked as used if and only if some code reads it, so that the broker's
// startup message about settings without effect is true.

import { deepEqual } from "node:assert/strict";
import { brokerConfig } from "./broker/broker_config.ts";
import {
  adminConfig,
  consumerConfig,
  producerConfig,
} from "./client/client_config.ts";
import type { ConfigRow } from "./row.ts";
import { topicConfig } from "./topic/topic_config.ts";

const ROOT = new URL("../../../", import.meta.url);

/** Places that name settings without acting on them. */
const NO_READERS = [
  /_test\.ts$/,
  /_bench\.ts$/,
  /^core\/client\/admin\/internal_topics\.ts$/,
  /^core\/tools\/mirror\/topic_settings\.ts$/,
  /^core\/broker\/adoption\/kafka_topic_settings\.ts$/,
  /^core\/(platform\/config|testing|tools\/(cli|admin|doctor|top|reassignment|sql_shell))\//,
];

/** Places among them that do act. */
const READERS = [
  "core/platform/config/broker/http_listeners.ts",
  "core/platform/config/broker/kraft_settings.ts",
  "core/platform/config/broker/listeners.ts",
  "core/platform/config/broker/memory_budgets.ts",
  "core/platform/config/broker/registry_listeners.ts",
  "core/platform/config/broker/rest_listeners.ts",
  "core/platform/config/broker/broker_checks.ts",
  "core/platform/config/broker/open_listeners.ts",
  "core/platform/config/group/group_config.ts",
  "core/platform/config/topic/topic_defaults.ts",
  "commands/broker/start.ts",
  "commands/broker/_coordinator.ts",
];

function* sources(folder: string): Iterable<string> {
  for (const { name, isDirectory } of Deno.readDirSync(new URL(folder, ROOT))) {
    const path = `${folder}${name}`;
    if (isDirectory) yield* sources(`${path}/`);
    else if (name.endsWith(".ts")) yield path;
  }
}

function textOf(paths: Iterable<string>): string {
  return [...paths].map((path) => Deno.readTextFileSync(new URL(path, ROOT)))
    .join("\n");
}

const code = textOf([
  ...[...sources("core/")].filter((path) =>
    !NO_READERS.some((pattern) => pattern.test(path))
  ),
  ...READERS,
]);

const isNamed = (key: string) => code.includes(`"${key}"`);

/** Broker settings that topics read under their own names. */
const behindTopics = new Set(
  topicConfig.keys.filter(isNamed).flatMap((key) =>
    topicConfig.row(key)!.synonyms ?? []
  ),
);

/** Brokers have these settings too, but only clients read them. */
const CLIENTS_ONLY = /^sasl\.(client|login)\.callback\.handler\.class$/;

const tables = {
  broker: brokerConfig,
  topic: topicConfig,
  producer: producerConfig,
  consumer: consumerConfig,
  admin: adminConfig,
};

for (const [scope, table] of Object.entries(tables)) {
  Deno.test(`${scope} settings are marked as used if code reads them`, () => {
    const wrong = table.keys.filter((key) => {
      const row: ConfigRow = table.row(key)!;
      const isRead = scope === "broker"
        ? (isNamed(key) && !CLIENTS_ONLY.test(key)) || behindTopics.has(key)
        : isNamed(key);
      return isRead !== ((row.effect ?? "used") === "used");
    });
    deepEqual(wrong, []);
  });
}
