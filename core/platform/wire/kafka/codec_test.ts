import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import { DecodeError, Reader } from "../reader.ts";
import { EncodeError, Writer } from "../writer.ts";
import { codecFor, decodeWhole } from "./codec.ts";
import { KafkaError } from "./errors.ts";
import { fetchRequest, fetchResponse } from "./messages/fetch.ts";
import { heartbeatRequest } from "./messages/heartbeat.ts";
import { joinGroupRequest } from "./messages/join_group.ts";
import { metadataRequest, metadataResponse } from "./messages/metadata.ts";
import { produceRequest } from "./messages/produce.ts";
import { defaultStruct, type InferInput, message } from "./schema.ts";

function encode(run: (writer: Writer) => void): Uint8Array {
  const writer = new Writer(new Uint8Array(1));
  run(writer);
  return writer.written().slice();
}

const heartbeat = { groupId: "g", generationId: 7, memberId: "m-é" };

Deno.test("encode() lays out a version with classic sizes", () => {
  const bytes = encode((writer) =>
    codecFor(heartbeatRequest, 3).encode(writer, heartbeat)
  );
  strictEqual(
    bytes.toHex(),
    "0001" + "67" + "00000007" + "0004" + "6d2dc3a9" + "ffff",
  );
});

Deno.test("encode() lays out a flexible version with a tag buffer", () => {
  const bytes = encode((writer) =>
    codecFor(heartbeatRequest, 4).encode(writer, heartbeat)
  );
  strictEqual(
    bytes.toHex(),
    "02" + "67" + "00000007" + "05" + "6d2dc3a9" + "00" + "00",
  );
  deepStrictEqual(decodeWhole(heartbeatRequest, 4, bytes), {
    ...heartbeat,
    groupInstanceId: null,
  });
});

Deno.test("decode() fills in what the version lacks", () => {
  const bytes = encode((writer) =>
    codecFor(fetchRequest, 4).encode(writer, {
      replicaId: -1,
      maxWaitMs: 500,
      minBytes: 1,
      topics: [],
    })
  );
  const request = decodeWhole(fetchRequest, 4, bytes);
  strictEqual(request.sessionEpoch, -1);
  strictEqual(request.rackId, "");
  strictEqual(request.clusterId, null);
  deepStrictEqual(request.replicaState, { replicaId: -1, replicaEpoch: -1 });
  const again = decodeWhole(fetchRequest, 4, bytes);
  ok(again.replicaState !== request.replicaState);
  ok(again.forgottenTopicsData !== request.forgottenTopicsData);
});

Deno.test("encode() rejects a value that the version would lose", () => {
  const codec = codecFor(heartbeatRequest, 2);
  const write = (groupInstanceId: string | null) =>
    encode((writer) => codec.encode(writer, { ...heartbeat, groupInstanceId }));
  ok(write(null).length > 0);
  throws(
    () => write("static-1"),
    (error: KafkaError) =>
      error.errorName === "UNSUPPORTED_VERSION" &&
      error.message.includes("groupInstanceId"),
  );
});

Deno.test("encode() rejects a value that the type cannot hold", () => {
  const codec = codecFor(heartbeatRequest, 4);
  const cases: [InferInput<typeof heartbeatRequest>, RegExp][] = [
    [{ ...heartbeat, groupId: "g".repeat(32768) }, /groupId.*32768 bytes/],
    [{ ...heartbeat, generationId: 2 ** 31 }, /generationId.*2147483648/],
    [{ ...heartbeat, generationId: 0.5 }, /generationId/],
    [{ ...heartbeat, memberId: null as unknown as string }, /memberId.*null/],
    [
      { ...heartbeat, memberId: undefined as unknown as string },
      /memberId.*no value/,
    ],
  ];
  for (const [value, pattern] of cases) {
    throws(
      () => encode((writer) => codec.encode(writer, value)),
      (error: Error) =>
        error instanceof EncodeError && pattern.test(error.message),
    );
  }
});

Deno.test("int64 keeps the safe range and is limited to 64 bits beyond it", () => {
  const schema = message({
    name: "Probe",
    versions: [0, 0],
    fields: { value: "int64" },
  });
  const cases: [written: number, hex: string, read?: number][] = [
    [0, "0000000000000000"],
    [-1, "ffffffffffffffff"],
    [Number.MAX_SAFE_INTEGER, "001fffffffffffff"],
    [Number.MIN_SAFE_INTEGER, "ffe0000000000001"],
    [2 ** 63, "7fffffffffffffff"],
    [Infinity, "7fffffffffffffff", 2 ** 63],
    [-(2 ** 63), "8000000000000000"],
    [-Infinity, "8000000000000000", -(2 ** 63)],
  ];
  for (const [value, hex, read] of cases) {
    const codec = codecFor(schema, 0);
    const bytes = encode((writer) => codec.encode(writer, { value }));
    strictEqual(bytes.toHex(), hex);
    strictEqual(codec.decode(new Reader(bytes)).value, read ?? value);
    const exact = codecFor(schema, 0, { exact: true }).decode(
      new Reader(bytes),
    ) as { value: bigint };
    strictEqual(exact.value, BigInt.asIntN(64, BigInt("0x" + hex)));
  }
});

Deno.test("records are read from their source straight into the frame", () => {
  const records = {
    sizeBytes: 3,
    readInto: (target: Uint8Array) => target.set([1, 2, 3]),
  };
  const codec = codecFor(fetchResponse, 12);
  const abortedTransactions = [{ producerId: 1, firstOffset: 0 }];
  const body: InferInput<typeof fetchResponse> = {
    responses: [{
      topic: "t",
      partitions: [
        {
          partitionIndex: 0,
          errorCode: 0,
          highWatermark: 3,
          abortedTransactions,
          records,
        },
        { partitionIndex: 1, errorCode: 0, highWatermark: 0, records: null },
      ],
    }],
  };
  strictEqual(codec.recordBytes(body), 3);
  const bytes = encode((writer) => codec.encode(writer, body));
  const { partitions } = decodeWhole(fetchResponse, 12, bytes).responses[0];
  deepStrictEqual(partitions[0].records, new Uint8Array([1, 2, 3]));
  strictEqual(partitions[1].records, null);
});

Deno.test("bytes and records are views of the frame", () => {
  const codec = codecFor(produceRequest, 9);
  const bytes = encode((writer) =>
    codec.encode(writer, {
      acks: 1,
      timeoutMs: 1,
      topicData: [{
        name: "t",
        partitionData: [{ index: 0, records: new Uint8Array([9]) }],
      }],
    })
  );
  const { records } = decodeWhole(produceRequest, 9, bytes)
    .topicData[0].partitionData[0];
  strictEqual(records!.buffer, bytes.buffer);
});

Deno.test("codecFor() caches its codecs and rejects unknown versions", () => {
  strictEqual(codecFor(metadataRequest, 5), codecFor(metadataRequest, 5));
  throws(() => codecFor(metadataRequest, 14), /MetadataRequest.*0 to 13/);
  throws(() => codecFor(metadataRequest, -1), /no version -1/);
});

function rejected(
  schema: Parameters<typeof codecFor>[0],
  version: number,
  hex: string,
  pattern: RegExp,
) {
  throws(
    () => decodeWhole(schema, version, Uint8Array.fromHex(hex)),
    (error: Error) =>
      error instanceof DecodeError && pattern.test(error.message),
    hex,
  );
}

Deno.test("a count is checked against the frame size before anything is allocated", () => {
  // Metadata v1: topics, an array that may be null.
  rejected(metadataRequest, 1, "7fffffff", /2147483647 elements in 0 bytes/);
  rejected(metadataRequest, 1, "fffffffe", /size -2/);
  rejected(metadataRequest, 1, "00000002" + "0001" + "61", /2 elements/);
  rejected(metadataRequest, 9, "ffffffff0f", /elements/);
  // JoinGroup v0: protocols, an array that may not be null.
  const join = "0001" + "67" + "00000001" + "0000" + "0000";
  rejected(joinGroupRequest, 0, join + "ffffffff", /protocols is null/);
});

Deno.test("a nested count is checked against the frame size as well", () => {
  const oneBroker = "00000000";
  const topic = "00000001" + "0000" + "0001" + "61" + "7fffffff";
  rejected(metadataResponse, 0, oneBroker + topic, /2147483647 elements/);
});

Deno.test("varints end within 32 bits", () => {
  rejected(metadataRequest, 9, "ffffffffff", /varint/);
  rejected(metadataRequest, 9, "ffffffff1f", /varint/);
  rejected(metadataRequest, 9, "8080808080", /varint/);
  rejected(metadataRequest, 9, "80", /0 left/);
});

Deno.test("a string is bounded, not null and UTF-8", () => {
  rejected(heartbeatRequest, 4, "00", /groupId is null/);
  rejected(heartbeatRequest, 4, "09" + "61", /8 bytes asked for, 1 left/);
  rejected(heartbeatRequest, 4, "818002" + "61".repeat(32768), /at most 32767/);
  rejected(heartbeatRequest, 0, "8000", /size -32768/);
  for (
    const [bytes, size] of [
      ["80", 1],
      ["c3", 1],
      ["c080", 2],
      ["eda080", 3],
      ["f4908080", 4],
    ] as const
  ) {
    rejected(heartbeatRequest, 0, `000${size}${bytes}`, /not UTF-8/);
  }
});

Deno.test("tagged fields ascend, fill their size and stay in the frame", () => {
  // Heartbeat v4 without its tag buffer.
  const body = "02" + "67" + "00000007" + "02" + "6d" + "00";
  const whole = (tags: string) =>
    decodeWhole(heartbeatRequest, 4, Uint8Array.fromHex(body + tags));
  strictEqual(whole("01" + "05" + "03" + "aabbcc").groupId, "g");
  strictEqual(whole("01" + "05" + "00").groupId, "g");
  rejected(heartbeatRequest, 4, body + "8080808008", /0 left/);
  rejected(heartbeatRequest, 4, body + "02" + "0501aa" + "0501bb", /5 after 5/);
  rejected(heartbeatRequest, 4, body + "02" + "0501aa" + "0401bb", /4 after 5/);
  rejected(heartbeatRequest, 4, body + "01" + "05" + "04" + "aa", /4 bytes/);
  rejected(heartbeatRequest, 4, body + "00" + "00", /1 bytes after the end/);
});

Deno.test("a tagged field that is known must fill exactly its size", () => {
  // Fetch v12: clusterId is tag 0 of the request.
  const body = encode((writer) =>
    codecFor(fetchRequest, 12).encode(writer, {
      clusterId: "abc",
      maxWaitMs: 1,
      minBytes: 1,
      topics: [],
    })
  );
  const hex = body.toHex();
  ok(hex.endsWith("01" + "00" + "04" + "04616263"));
  strictEqual(decodeWhole(fetchRequest, 12, body).clusterId, "abc");
  const cut = hex.slice(0, -12);
  rejected(fetchRequest, 12, cut + "00" + "05" + "0461626300", /5 bytes/);
  rejected(fetchRequest, 12, cut + "00" + "03" + "04616263", /3 bytes/);
});

Deno.test("a frame of tiny elements cannot fill the memory", () => {
  const count = 4_000_000;
  const bytes = encode((writer) => {
    writer.int32(count);
    writer.raw(new Uint8Array(count * 2));
  });
  throws(() => decodeWhole(metadataRequest, 1, bytes), /too many/);
});

Deno.test("defaultStruct() returns a request with its default values", () => {
  const request = defaultStruct(fetchRequest.fields, false);
  strictEqual(request.maxBytes, 0x7fffffff);
  strictEqual(request.sessionEpoch, -1);
});

Deno.test("encoding null for a non-nullable array is rejected", () => {
  const request = {
    groupId: "g",
    sessionTimeoutMs: 1,
    memberId: "",
    protocolType: "consumer",
    protocols: null as unknown as [],
  };
  throws(
    () => codecFor(joinGroupRequest, 0).encode(new Writer(), request),
    /protocols.*null/,
  );
});

/** One field of each kind, which only some versions have. */
const changing = message({
  name: "Changing",
  versions: [0, 2],
  flexibleSince: 2,
  fields: {
    always: "int8",
    number: { type: "int32", since: 1, default: -1 },
    long: { type: "int64", since: 1, default: 7 },
    text: { type: "string", since: 1 },
    bytes: { type: "bytes", since: 1 },
    maybe: { type: "bytes", since: 1, nullableSince: 1, default: null },
    list: { array: "int8", since: 1 },
    inner: { struct: { a: "int8", b: "string" }, since: 1 },
    early: { type: "int8", until: 0 },
    defaulted: { type: "int8", default: 5 },
    second: { type: "int8", since: 2, tag: 1 },
    first: { type: "int8", since: 2, tag: 0 },
  },
});

Deno.test("a field that a version lacks may be omitted or default, and is rejected otherwise", () => {
  const codec = codecFor(changing, 0);
  const none = new Uint8Array(0);
  const some = new Uint8Array(1);
  const cases: [name: string, silent: unknown[], lost: unknown[]][] = [
    ["number", [-1], [0]],
    ["long", [7, 7n], [0, 8n]],
    ["text", [""], ["a"]],
    ["bytes", [none], [some, null]],
    ["maybe", [null], [none, some]],
    ["list", [[]], [[0]]],
    ["inner", [{}, { a: 0 }, { a: 0, b: "" }], [{ a: 1 }, { a: 0, b: "x" }]],
  ];
  const write = (more: object) =>
    encode((writer) => codec.encode(writer, { always: 1, ...more })).toHex();
  strictEqual(write({}), "01" + "00" + "05");
  for (const [name, silent, lost] of cases) {
    for (const value of silent) {
      strictEqual(write({ [name]: value }), write({}));
    }
    for (const value of lost) {
      throws(
        () => write({ [name]: value }),
        { errorName: "UNSUPPORTED_VERSION" },
        `${name} ${value}`,
      );
    }
  }
  throws(() => write({ always: undefined }), /always: no value given/);
});

Deno.test("tagged fields are written in tag order, without those that have their default", () => {
  const tagsOf = (more: { first?: number; second?: number }) => {
    const codec = codecFor(changing, 2);
    const bare = encode((writer) => codec.encode(writer, { always: 1 }));
    const full = encode((writer) =>
      codec.encode(writer, { always: 1, ...more })
    );
    return full.subarray(bare.length - 1).toHex();
  };
  strictEqual(tagsOf({}), "00");
  strictEqual(tagsOf({ first: 0, second: 9 }), "01" + "010109");
  strictEqual(tagsOf({ first: 8, second: 9 }), "02" + "000108" + "010109");
});

Deno.test("a number accepts the whole range of its type, and nothing beyond", () => {
  const ranges = [
    ["int8", -128, 127],
    ["int16", -32768, 32767],
    ["uint16", 0, 65535],
    ["int32", -(2 ** 31), 2 ** 31 - 1],
  ] as const;
  for (const [type, min, max] of ranges) {
    const schema = message({
      name: "Probe",
      versions: [0, 0],
      fields: { value: type },
    });
    const codec = codecFor(schema, 0);
    for (const value of [min, max]) {
      const bytes = encode((writer) => codec.encode(writer, { value }));
      strictEqual(codec.decode(new Reader(bytes)).value, value);
    }
    for (const value of [min - 1, max + 1]) {
      throws(() => codec.encode(new Writer(), { value }), /no whole number/);
    }
  }
});

Deno.test("a value may be null up to the last version that allows it", () => {
  const schema = message({
    name: "Probe",
    versions: [0, 2],
    fields: { text: { type: "string", nullableSince: 0, nullableUntil: 1 } },
  });
  const write = (version: number) =>
    encode((writer) =>
      codecFor(schema, version).encode(writer, { text: null })
    );
  strictEqual(decodeWhole(schema, 1, write(1)).text, null);
  throws(() => write(2), /text: it cannot be null/);
  rejected(schema, 2, "ffff", /text is null/);
});
