// A client for tests of bad input: it sends any bytes, valid or not, and reports how the
// broker reacts.

import { ok, strictEqual } from "node:assert/strict";
import {
  type Connection,
  type Host,
  HostError,
} from "../platform/host/host.ts";
import { FrameStream } from "../platform/rpc/frame_stream.ts";
import { MIB } from "../platform/base/units.ts";
import { decodeWhole } from "../platform/wire/kafka/codec.ts";
import {
  decodeResponseHeader,
  encodeRequestHeader,
} from "../platform/wire/kafka/headers.ts";
import type { Infer, MessageSchema } from "../platform/wire/kafka/schema.ts";
import { Reader } from "../platform/wire/reader.ts";
import { Writer } from "../platform/wire/writer.ts";

const FRAME_MAX_BYTES = 200 * MIB;
/** Virtual time within which a broker must respond or close the connection. */
const PATIENCE_MS = 20_000;

/** Writes a request body by hand. */
export type WriteBody = (writer: Writer) => void;

export class WireClient {
  readonly io: Connection;
  readonly #host: Host;
  readonly #frames: FrameStream;

  constructor(host: Host, io: Connection) {
    this.#host = host;
    this.io = io;
    this.#frames = new FrameStream(io, { frameMaxBytes: FRAME_MAX_BYTES });
  }

  /** Sends raw bytes; a closed connection shows up on the next read. */
  async send(bytes: Uint8Array): Promise<void> {
    await this.io.write(bytes).catch((error) => {
      if (!(error instanceof HostError)) throw error;
    });
  }

  /** Sends a frame with a valid header and an arbitrary body. */
  async sendRequest(
    api: { readonly key: number; readonly version: number },
    body: WriteBody,
  ): Promise<void> {
    await this.send(requestFrame(api, body));
  }

  /** The next response; `null` if the broker has closed the connection. @throws If neither happens. */
  async next(): Promise<Uint8Array | null> {
    const late = Promise.withResolvers<"late">();
    const callOff = this.#host.clock.after(
      PATIENCE_MS,
      () => late.resolve("late"),
    );
    const reading = this.#frames.next().catch((error) => {
      if (error instanceof HostError) return null;
      throw error;
    });
    const frame = await Promise.race([reading, late.promise]);
    callOff();
    ok(frame !== "late", `neither an answer nor a close in ${PATIENCE_MS} ms`);
    return frame;
  }

  /** Reads and decodes the next response. */
  async respond<const R extends MessageSchema & { readonly key: number }>(
    response: R,
    version: number,
  ): Promise<Infer<R>> {
    const frame = await this.next();
    ok(frame !== null, "the broker has closed the connection");
    const reader = new Reader(frame);
    const header = decodeResponseHeader(reader, {
      apiKey: response.key,
      apiVersion: version,
    });
    strictEqual(header.correlationId, 1);
    return decodeWhole(response, version, frame.subarray(reader.position));
  }

  close(): void {
    this.io.close();
  }
}

/** A frame, including size and header, with a handwritten body. */
export function requestFrame(
  { key, version }: { readonly key: number; readonly version: number },
  body: WriteBody,
): Uint8Array {
  const writer = new Writer();
  writer.int32(0);
  encodeRequestHeader(writer, {
    apiKey: key,
    apiVersion: version,
    correlationId: 1,
    clientId: "test",
  });
  body(writer);
  writer.patchInt32(0, writer.position - 4);
  return writer.written().slice();
}
