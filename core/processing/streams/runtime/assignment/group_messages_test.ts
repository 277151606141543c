import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { decodeHex, encodeHex } from "../../../../platform/base/bytes.ts";
import { DecodeError } from "../../../../platform/wire/reader.ts";
import {
  decodeInstanceInfo,
  decodeTaskAssignment,
  encodeInstanceInfo,
  encodeTaskAssignment,
  type InstanceInfo,
  OffsetSum,
  type TaskAssignment,
} from "./group_messages.ts";
import {
  decodeOffsetMetadata,
  encodeOffsetMetadata,
} from "../offset_metadata.ts";

// Written by Java's SubscriptionInfo, AssignmentInfo and TopicPartitionMetadata, 3.9.1.
const INSTANCES = {
  7: "000000070000000b0102030405060708090a0b0c0d0e0f1000000007686f73743a383000000002000000000000000100000001fffffffffffffffe00000001000000010000000000000002dfdc1c35",
  8: "000000080000000b0102030405060708090a0b0c0d0e0f1000000007686f73743a383000000002000000000000000100000001fffffffffffffffe00000001000000010000000000000002dfdc1c3503",
  9: "000000090000000b0102030405060708090a0b0c0d0e0f1000000007686f73743a383000000002000000000000000100000001fffffffffffffffe00000001000000010000000000000002dfdc1c350300000000",
  10:
    "0000000a0000000b0102030405060708090a0b0c0d0e0f1000000007686f73743a3830000000020000000000000001fffffffffffffffeffff000000010000000000000002dfdc1c35ffff0300000000",
  11:
    "0000000b0000000b0102030405060708090a0b0c0d0e0f1000000007686f73743a3830000000020000000000000001fffffffffffffffeffff000000010000000000000002dfdc1c35ffff030000000000000001000000047a6f6e650000000161",
};
const ASSIGNMENTS = {
  7: "000000070000000b000000020000000000000001000000000000000100000001000000010000000000000001000f6170702d732d6368616e67656c6f670000000000000001000000000002696e00000001000168000000500000000100000000000000010000000100016700000051000000010000000000000000000000007fffffffffffffff",
  10:
    "0000000a0000000b000000020000000000000001000000000000000000000001000000000000000100000001000000000000000000000001000f6170702d732d6368616e67656c6f670000000000000001000000000002696e00000001000168000000500000000100000000000000010000000100016700000051000000010000000000000000000000007fffffffffffffff",
  11:
    "0000000b0000000b000000020000000000000001000000000000000000000001000000000000000100000001000000000000000000000001000f6170702d732d6368616e67656c6f670000000000000001000000000002696e00000001000168000000500000000100000000000000010000000100016700000051000000010000000000000000000000000000018bcfe56800",
};

const INSTANCE: InstanceInfo = {
  version: 11,
  latestVersion: 11,
  processId: "AQIDBAUGBwgJCgsMDQ4PEA",
  endpoint: "host:80",
  offsetSums: new Map([["0_1", OffsetSum.running], ["1_0", 12_345_678_901]]),
  uniqueField: 3,
  errorCode: 0,
  tags: new Map([["zone", "a"]]),
};

const ASSIGNMENT: TaskAssignment = {
  version: 11,
  commonVersion: 11,
  active: ["0_1", "0_1"],
  standby: new Map([["1_0", [{ topic: "app-s-changelog", partition: 0 }]]]),
  hosts: [{ host: "h", port: 80, partitions: [{ topic: "in", partition: 1 }] }],
  standbyHosts: [{
    host: "g",
    port: 81,
    partitions: [{ topic: "in", partition: 0 }],
  }],
  errorCode: 0,
  nextRebalanceMs: null,
};

Deno.test("group messages match Java's byte for byte, in each version", () => {
  for (const [text, hex] of Object.entries(INSTANCES)) {
    const version = Number(text);
    const info = {
      ...INSTANCE,
      version,
      uniqueField: version < 8 ? 0 : 3,
      tags: version < 11 ? new Map() : INSTANCE.tags,
    };
    strictEqual(encodeHex(encodeInstanceInfo(info)), hex);
    deepStrictEqual(decodeInstanceInfo(decodeHex(hex)), info);
  }
  for (const [text, hex] of Object.entries(ASSIGNMENTS)) {
    const version = Number(text);
    const nextRebalanceMs = version === 11 ? 1_700_000_000_000 : null;
    const assignment = { ...ASSIGNMENT, version, nextRebalanceMs };
    strictEqual(encodeHex(encodeTaskAssignment(assignment)), hex);
    deepStrictEqual(decodeTaskAssignment(decodeHex(hex)), assignment);
  }
});

Deno.test("a future version's number is read, and a too old version is rejected", () => {
  const later = decodeInstanceInfo(decodeHex("0000000d0000000e99"));
  strictEqual(later.version, 13);
  strictEqual(later.latestVersion, 14);
  throws(() => decodeInstanceInfo(decodeHex("00000005")), DecodeError);
});

Deno.test("offset metadata matches Java's, and invalid metadata is ignored", () => {
  const plain = { partitionMs: 1_700_000_000_000, emitted: new Map() };
  const emitting = { partitionMs: -1, emitted: new Map([["KSTREAM-X", 77]]) };
  for (
    const [metadata, text] of [
      [plain, "AgAAAYvP5WgA"],
      [emitting, "Av//////////AAAAAQAAAAlLU1RSRUFNLVgAAAAAAAAATQ=="],
    ] as const
  ) {
    strictEqual(encodeOffsetMetadata(metadata), text);
    deepStrictEqual(decodeOffsetMetadata(text), metadata);
  }
  const nothing = { partitionMs: -1, emitted: new Map() };
  for (const text of ["", "me", "!", "Av8="]) {
    deepStrictEqual(decodeOffsetMetadata(text), nothing);
  }
});
