// PRINT: a topic's records as lines, in the formats that they look like.

import { decodeUtf8Lossy, encodeHex } from "../../../platform/base/bytes.ts";
import { type Input, listsOf } from "../cluster/cluster.ts";
import {
  formatOfKind,
  messageReader,
  schemaIdOf,
} from "../formats/registry.ts";
import type { Schemas } from "../registry/schemas.ts";
import type { StatementOf } from "../text/syntax.ts";
import { doubleText } from "../../values/java_text.ts";
import { cachedPattern } from "../../values/time_pattern.ts";

type Guess = readonly [format: string, text: string];

/** The lines of each list of records; the format is printed whenever it changes. */
export async function* printedLines(
  { topic, interval, limit }: StatementOf<"print">,
  input: Input,
  schemas: Schemas,
): AsyncGenerator<string[]> {
  const time = cachedPattern("yyyy/MM/dd HH:mm:ss.SSS");
  const said = { Key: "", Value: "" };
  let [seenCount, leftCount] = [0, limit ?? Infinity];
  if (leftCount === 0) return input.close();
  for await (const records of listsOf(input)) {
    const lines: string[] = [];
    const shown = async (side: keyof typeof said, bytes: Uint8Array | null) => {
      const [format, text] = bytes === null
        ? [said[side] || "NONE", "<null>"]
        : await framed(bytes, `${topic}-${side.toLowerCase()}`, schemas) ??
          plain(bytes);
      if (format !== said[side]) lines.push(`${side} format: ${format}`);
      said[side] = format;
      return text;
    };
    for (const { key, value, timestampMs, partition } of records) {
      if (seenCount++ % interval !== 0) continue;
      const both = `key: ${await shown("Key", key)}, value: ${await shown(
        "Value",
        value,
      )}`;
      lines.push(
        `rowtime: ${
          time.format(timestampMs)
        } Z, ${both}, partition: ${partition}`,
      );
      if (--leftCount === 0) break;
    }
    yield lines;
    if (leftCount === 0) return;
  }
}

async function framed(
  bytes: Uint8Array,
  subject: string,
  schemas: Schemas,
): Promise<Guess | null> {
  const id = schemaIdOf(bytes);
  const schema = id === null ? null : await schemas.ofRecord(id, subject);
  if (schema === null) return null;
  const format = formatOfKind(schema.kind);
  const sides = {
    store: schemas.store,
    subject,
    fullName: null,
    writeId: null,
    nullable: "NONE",
  } as const;
  try {
    return [
      format.name,
      oneLine(
        messageReader(format, [], {
          isBare: false,
          delimiter: ",",
          schemas: sides,
        })(bytes),
      ),
    ];
  } catch {
    // A number may begin like a frame.
    return null;
  }
}

function plain(bytes: Uint8Array): Guess {
  const text = decodeUtf8Lossy(bytes);
  if (!/[\0\ufffd]/.test(text)) {
    return [/^\s*[{[]/.test(text) ? "JSON" : "KAFKA_STRING", oneLine(text)];
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (bytes.length === 4) return ["KAFKA_INT", String(view.getInt32(0))];
  if (bytes.length !== 8) return ["BYTES", `0x${encodeHex(bytes)}`];
  return bytes[0] === 0 || bytes[0] === 0xff
    ? ["KAFKA_BIGINT", String(view.getBigInt64(0))]
    : ["KAFKA_DOUBLE", doubleText(view.getFloat64(0))];
}

function oneLine(text: string): string {
  return text.replaceAll(
    /\p{Cc}/gu,
    (sign) => `\\x${sign.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
}
