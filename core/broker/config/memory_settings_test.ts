import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { GIB, MIB } from "../../platform/base/units.ts";
import { readBrokerConfig } from "../../platform/config/broker/release_defaults.ts";
import { Configuration } from "./configuration.ts";

function node(systemBytes: number, settings: Record<string, string> = {}) {
  const texts = new Map(Object.entries(settings));
  return new Configuration(texts, readBrokerConfig(texts), systemBytes);
}

function limitOf(sizeBytes: number): Record<string, string> {
  return { "memory.limit.bytes": String(sizeBytes) };
}

Deno.test("a machine with plenty of memory keeps every default, and gets a larger key map", () => {
  const { config, budgets } = node(4 * GIB);
  deepStrictEqual(config, {
    ...node(Infinity).config,
    "log.cleaner.dedupe.buffer.size": 488 * MIB,
  });
  strictEqual(budgets.requestBytes, 256 * MIB);
});

Deno.test("a small container lowers no limit that rejects or expires anything", () => {
  const { config, budgets } = node(256 * MIB);
  strictEqual(config["producer.id.max.count"], 10_000_000);
  strictEqual(config["socket.request.max.bytes"], 100 * MIB);
  strictEqual(budgets.tlsConnectionCount, Infinity);
  strictEqual(budgets.decompressedBytes, Infinity);
  strictEqual(budgets.queuedWriteBytes, 4 * MIB);
});

Deno.test("a limit of 512 MB lowers the defaults, and still allows the largest request", () => {
  const { config, budgets } = node(GIB, limitOf(512 * MIB));
  strictEqual(budgets.tlsConnectionCount, 4096);
  strictEqual(config["producer.id.max.count"], 524_288);
  strictEqual(config["log.cleaner.dedupe.buffer.size"], 40 * MIB);
  strictEqual(config["socket.request.max.bytes"], 100 * MIB);
});

Deno.test("an explicit setting wins over its budget, also if it is the default", () => {
  const { config } = node(GIB, {
    ...limitOf(256 * MIB),
    "producer.id.max.count": "10000000",
  });
  strictEqual(config["producer.id.max.count"], 10_000_000);
});

Deno.test("memory.limit.bytes replaces the system's limit, and the brokers of a machine share it", () => {
  const { budgets } = node(64 * GIB, {
    ...limitOf(GIB),
    "brokers.per.machine": "2",
  });
  deepStrictEqual(budgets, node(GIB, limitOf(512 * MIB)).budgets);
});
