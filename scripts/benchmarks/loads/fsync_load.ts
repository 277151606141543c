// Produce requests that are encoded once, so that a load generator leaves the CPU to the broker.

import { encodeBatch } from "../../../core/platform/record/record_batch.ts";
import { codecFor } from "../../../core/platform/wire/kafka/codec.ts";
import { errorByCode } from "../../../core/platform/wire/kafka/errors.ts";
import {
  decodeResponseHeader,
  encodeRequestHeader,
} from "../../../core/platform/wire/kafka/headers.ts";
import {
  produceRequest,
  produceResponse,
} from "../../../core/platform/wire/kafka/messages/produce.ts";
import { Reader } from "../../../core/platform/wire/reader.ts";
import { Writer } from "../../../core/platform/wire/writer.ts";

const PREFIX_BYTES = 4;
/** The last version without tagged fields. */
const PRODUCE_VERSION = 8;
const ACKS_ALL = -1;

/** A Produce request of one record with acks=all, in wire format. */
export function encodeProduce(
  topic: string,
  partition: number,
  recordBytes: number,
): Uint8Array<ArrayBuffer> {
  const records = encodeBatch({
    records: [{
      timestampMs: Date.now(),
      key: null,
      value: crypto.getRandomValues(new Uint8Array(recordBytes)),
      headers: [],
    }],
    baseOffset: 0,
  });
  const writer = new Writer(new Uint8Array(recordBytes + 1024));
  writer.int32(0);
  encodeRequestHeader(writer, {
    apiKey: produceRequest.key!,
    apiVersion: PRODUCE_VERSION,
    correlationId: 1,
    clientId: "bench",
  });
  codecFor(produceRequest, PRODUCE_VERSION).encode(writer, {
    acks: ACKS_ALL,
    timeoutMs: 30_000,
    topicData: [{
      name: topic,
      partitionData: [{ index: partition, records }],
    }],
  });
  writer.patchInt32(0, writer.position - PREFIX_BYTES);
  return writer.written().slice();
}

/** @throws {Error} If the broker rejected the record. */
export function checkResponse(response: Uint8Array): void {
  const reader = new Reader(response);
  decodeResponseHeader(reader, {
    apiKey: produceRequest.key!,
    apiVersion: PRODUCE_VERSION,
  });
  const { responses } = codecFor(produceResponse, PRODUCE_VERSION)
    .decode(reader);
  for (const { partitionResponses } of responses) {
    for (const { errorCode } of partitionResponses) {
      if (errorCode !== 0) throw new Error(errorByCode(errorCode).name);
    }
  }
}

/** Sends a request and reads the whole response into `buffer`. */
export async function ask(
  connection: Deno.TcpConn,
  frame: Uint8Array<ArrayBuffer>,
  buffer: Uint8Array<ArrayBuffer>,
): Promise<Uint8Array> {
  await connection.write(frame);
  let filled = 0;
  let wantedBytes = PREFIX_BYTES;
  while (filled < wantedBytes) {
    const count = await connection.read(buffer.subarray(filled));
    if (count === null) throw new Error("The broker closed a connection");
    filled += count;
    if (filled >= PREFIX_BYTES) {
      wantedBytes = PREFIX_BYTES + new DataView(buffer.buffer).getInt32(0);
    }
  }
  return buffer.subarray(PREFIX_BYTES, filled);
}
