// Every setting value that Apache Kafka's own parser accepts must be accepted, with the
// same meaning. scripts/conformance/SettingCases.java wrote the cases.

import { deepEqual, ok } from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { brokerKeyEffect } from "./broker/broker_checks.ts";
import { brokerConfig } from "./broker/broker_config.ts";
import { loadBrokerConfig } from "./broker/broker_config_load.ts";
import { brokerProtections } from "./broker/missing_protection.ts";
import {
  adminConfig,
  consumerConfig,
  producerConfig,
} from "./client/client_config.ts";
import { ConfigError } from "./config_error.ts";
import type { ConfigRow } from "./row.ts";
import { checkTopicOverrides } from "./topic/topic_checks.ts";
import { topicConfig } from "./topic/topic_config.ts";
import { parseValue } from "./value.ts";

type Case = [scope: string, key: string, [string, string | null][]];

/** The node of SettingCases.java. */
const NODE = [
  "process.roles=broker,controller",
  "node.id=1",
  "controller.quorum.voters=1@localhost:9093",
  "controller.listener.names=CONTROLLER",
  "listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
];

/** Returns `undefined` for a setting that the table ignores. */
function rowParser(table: { row(key: string): ConfigRow | undefined }) {
  return (key: string, text: string) => {
    const row = table.row(key);
    return row && parseValue(row, key, text);
  };
}

/** @param node The other settings. */
function brokerParser(node: readonly string[]) {
  const loaded = new Set<string>();
  return (key: string, text: string) => {
    const row = brokerConfig.row(key);
    if (row === undefined) {
      // `config.providers` is read before the table.
      if (brokerKeyEffect(key) === "none" || key === "config.providers") return;
      throw new ConfigError("an unknown setting");
    }
    const value = parseValue(row, key, text);
    // Loading is slow, so the checks between settings see each value once.
    const id = `${key}=${value}`;
    if (row.effect !== "none" && !loaded.has(id)) {
      loadBrokerConfig({ overrides: [...node, `${key}=${text}`] });
      loaded.add(id);
    }
    return value;
  };
}

const parsers: Record<string, (key: string, text: string) => unknown> = {
  broker: brokerParser(NODE),
  "zookeeper-broker": brokerParser([
    "zookeeper.connect=localhost:2181",
    "broker.id=1",
  ]),
  // The text is the widest scope in which Kafka changes the setting at run time.
  dynamic: (key, scope) => {
    const { dynamic = "no" } = brokerConfig.row(key) ?? {};
    if (dynamic !== scope && dynamic !== "cluster-wide") {
      throw new ConfigError(`dynamic is ${dynamic}`);
    }
  },
  topic: (key, text) => {
    checkTopicOverrides(new Map([[key, text]]));
    return rowParser(topicConfig)(key, text);
  },
  producer: rowParser(producerConfig),
  consumer: rowParser(consumerConfig),
  admin: rowParser(adminConfig),
};

/** Where kq rejects on purpose, by scope and key. */
const STRICTER: ReadonlyMap<string, RegExp> = new Map([
  // kq runs no Java classes, and another authorizer may deny what kq would allow.
  ["broker authorizer.class.name", /./],
  // Providers fill in values of the configuration file only.
  ["dynamic config.providers", /./],
  // Kafka rejects these later: when it opens the logs, or by the broker's settings.
  ["broker log.dir", /^a,a$|^,$/],
  ["broker log.dirs", /^a,a$|^,$/],
  ["topic remote.storage.enable", /true/i],
]);

function problemOf(
  [scope, key]: Case,
  [text, expected]: Case[2][number],
): string | null {
  try {
    const value = parsers[scope](key, text);
    const isSame = expected === null || value === undefined ||
      String(value) === expected || value === Number(expected);
    return isSame ? null : `is ${value}, not ${expected}`;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    // A protection that kq lacks must stop the start.
    const kind = scope.replace("zookeeper-", "");
    if (kind === "broker" && key in brokerProtections) return null;
    return STRICTER.get(`${kind} ${key}`)?.test(text) ? null : error.message;
  }
}

for (const release of ["3.9", "4.4"]) {
  Deno.test(`kq accepts the setting values that Kafka ${release} accepts`, () => {
    const path = `../../../testdata/config/kafka-${release}-accepted.jsonl.gz`;
    const cases: Case[] = new TextDecoder()
      .decode(gunzipSync(Deno.readFileSync(new URL(path, import.meta.url))))
      .trim().split("\n").map((line) => JSON.parse(line));
    ok(cases.length > 600);
    const problems = cases.flatMap((each) =>
      each[2].flatMap((value) => {
        const problem = problemOf(each, value);
        const [scope, key] = each;
        return problem === null
          ? []
          : `${scope} ${key}=${JSON.stringify(value[0])}: ${problem}`;
      })
    );
    deepEqual(problems, []);
  });
}
