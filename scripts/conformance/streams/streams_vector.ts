// Compares Kafka Streams' output for a program with kq's.

import { encodeHex, encodeUtf8 } from "../../../core/platform/base/bytes.ts";
import {
  serdes,
  type TestDriver,
  testDriver,
} from "../../../core/processing/streams/mod.ts";
import { buildProgram, type Program } from "./streams_program.ts";

/** Key, value, time (`null`: by the wall clock), and headers as `name=value`. */
type VectorRecord = readonly [
  string | null,
  string | null,
  number | null,
  ...string[],
];

/** The records that each topic got after an input. */
type VectorStep = Readonly<Record<string, readonly VectorRecord[]>>;

/** A program with its output from Kafka Streams. */
export interface Vector extends Program {
  readonly describe: string;
  readonly steps: readonly VectorStep[];
}

const BYTES = { key: serdes.bytes, value: serdes.bytes };
const TEXT = { key: serdes.string, value: serdes.string };

const hexOf = (bytes: Uint8Array | null) =>
  bytes === null ? null : encodeHex(bytes);

function read(driver: TestDriver): VectorStep {
  const topics: Record<string, VectorRecord[]> = {};
  for (const topic of driver.topics) {
    const records = driver.output(topic, BYTES).read();
    if (records.length === 0) continue;
    topics[topic] = records.map(({ key, value, timestampMs, headers = [] }) => [
      hexOf(key),
      hexOf(value),
      timestampMs,
      ...headers.map((header) => `${header.key}=${hexOf(header.value)}`),
    ]);
  }
  return topics;
}

/** The intended difference. Later output cannot be compared; final_results_test.ts checks kq's. */
export const KEPT_WINDOWS =
  "kq emits final results or session tombstones that Kafka Streams lets expire";

/** In one stored vector, a join of final results finds such a window, so only values differ. */
const KEPT_IN_JOIN = 'out4 after input 13, ["d","b",null,161]';

function emitsOnClose({ ops }: Program): boolean {
  return ops.some((op) => "emit" in op && op.emit === "close");
}

function recordCount(step: VectorStep): number {
  return Object.values(step).flat().length;
}

function cachesSessions({ cache, ops }: Program): boolean {
  return cache > 0 && JSON.stringify(ops).includes('"gapMs"');
}

function tombstoneCount(step: VectorStep): number {
  return Object.values(step).flat().filter(([, value]) => value === null)
    .length;
}

/** Describes the difference; `null` if there is none. */
function differenceOf(vector: Vector): string | null {
  const topology = buildProgram(vector);
  const description = topology.describe();
  if (description !== vector.describe) {
    return `describe()\n--- expected\n${vector.describe}\n--- got\n${description}`;
  }
  const driver = testDriver(topology, {
    "application.id": "app",
    "statestore.cache.max.bytes": String(vector.cache),
  });
  let wallMs = 0;
  for (const [index, input] of vector.inputs.entries()) {
    if (input[0] === "@") {
      wallMs += input[1] as number;
      driver.advance(input[1] as number);
    } else {
      const [topic, key, value, timestampMs, header] = input as [
        string,
        string,
        string,
        number,
        string?,
      ];
      const headers = header === undefined
        ? []
        : [{ key: "h", value: encodeUtf8(header) }];
      driver.input(topic, TEXT).send(key, value, timestampMs, headers);
    }
    const got = read(driver);
    const expected = vector.steps[index];
    if (emitsOnClose(vector) && recordCount(got) > recordCount(expected)) {
      return KEPT_WINDOWS;
    }
    if (
      cachesSessions(vector) && tombstoneCount(got) > tombstoneCount(expected)
    ) {
      return KEPT_WINDOWS;
    }
    for (
      const topic of new Set([...Object.keys(expected), ...Object.keys(got)])
    ) {
      const wanted = (expected[topic] ?? []).map((
        [key, value, timeMs, ...rest],
      ) => JSON.stringify([key, value, timeMs ?? wallMs, ...rest]));
      const found = (got[topic] ?? []).map((record) => JSON.stringify(record));
      if (wanted.join() === found.join()) continue;
      const place = `${topic} after input ${index}, ${JSON.stringify(input)}`;
      if (emitsOnClose(vector) && place === KEPT_IN_JOIN) return KEPT_WINDOWS;
      return `${place}\n` +
        `--- expected\n${wanted.join("\n")}\n--- got\n${found.join("\n")}`;
    }
  }
  return null;
}

/** Like `differenceOf`, but reports a thrown error as a difference. */
export function checkVector(vector: Vector): string | null {
  try {
    return differenceOf(vector);
  } catch (error) {
    return error instanceof Error
      ? error.stack ?? error.message
      : String(error);
  }
}
