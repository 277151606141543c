import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { GIB, MIB } from "../../platform/base/units.ts";
import { readBrokerConfig } from "../../platform/config/broker/release_defaults.ts";
import { Configuration } from "./configuration.ts";

function node(systemBytes: number, settings: Record<string, string> = {}) {
  const texts = new Map(Object.entries(settings));
  return new Configuration(texts, readBrokerConfig(texts), systemBytes);
}

Deno.test("a machine with plenty of memory keeps every default, and gets a larger key map", () => {
  const { config, budgets } = node(4 * GIB);
  deepStrictEqual(config, {
    ...node(Infinity).config,
    "log.cleaner.dedupe.buffer.size": 488 * MIB,
  });
  strictEqual(budgets.requestBytes, 256 * MIB);
});

Deno.test("a node of 512 MB lowers its defaults, and still takes the largest request", () => {
  const { config } = node(512 * MIB);
  strictEqual(config["producer.id.max.count"], 524_288);
  strictEqual(config["log.cleaner.dedupe.buffer.size"], 40 * MIB);
  strictEqual(config["socket.request.max.bytes"], 100 * MIB);
});

Deno.test("an explicit setting wins over its budget, also if it is the default", () => {
  const { config } = node(256 * MIB, { "producer.id.max.count": "10000000" });
  strictEqual(config["producer.id.max.count"], 10_000_000);
});

Deno.test("memory.limit.bytes replaces the system's limit, and the brokers of a machine share it", () => {
  const { budgets } = node(64 * GIB, {
    "memory.limit.bytes": String(GIB),
    "brokers.per.machine": "2",
  });
  deepStrictEqual(budgets, node(512 * MIB).budgets);
});
