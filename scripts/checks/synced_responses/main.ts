// Runs a broker with default settings under strace, while several connections produce, commit offsets and
// start transactional producers. The trace must show, for each request, a write of its data and a sync of
// that write, both finished before the response began. A topic with write.caching=true must fail that test.
//
// usage: scripts/deno run -A scripts/checks/synced_responses/main.ts

import { equal } from "node:assert/strict";
import { createAdmin } from "../../../core/client/admin.ts";
import { encodeUtf8 } from "../../../core/platform/base/bytes.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { encodeBatch } from "../../../core/platform/record/record_batch.ts";
import { codecFor } from "../../../core/platform/wire/kafka/codec.ts";
import {
  decodeResponseHeader,
  encodeRequestHeader,
} from "../../../core/platform/wire/kafka/headers.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../../core/platform/wire/kafka/messages/init_producer_id.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../core/platform/wire/kafka/messages/offset_commit.ts";
import {
  produceRequest,
  produceResponse,
} from "../../../core/platform/wire/kafka/messages/produce.ts";
import type {
  Infer,
  InferInput,
  MessageSchema,
} from "../../../core/platform/wire/kafka/schema.ts";
import { Reader } from "../../../core/platform/wire/reader.ts";
import { Writer } from "../../../core/platform/wire/writer.ts";
import { ask } from "../../benchmarks/loads/fsync_load.ts";
import { BrokerProcess } from "../../harness/brokers/broker_process.ts";
import { parseCalls, verdictOf } from "./system_calls.ts";

const CONNECTION_COUNT = 4;
const ROUND_COUNT = 20;
const LARGE_BYTES = 100_000;
/** strace prints this much of a write, which covers a round of the journal. */
const SHOWN_BYTES = 16_384;
const CALL_NAMES =
  "openat,write,writev,pwrite64,pwritev,pwritev2,sendto,sendmsg,fsync,fdatasync";

/** One request. Its tag is its correlation id as text, and its marker is in the data that it stores. */
class Request {
  static #count = 0;
  readonly tag: string;
  readonly marker: string;

  constructor(readonly kind: string, private readonly socket: Deno.TcpConn) {
    const number = Request.#count++;
    this.tag = "Q" + String.fromCharCode(
      ...[1, 26, 676].map((unit) => 65 + Math.floor(number / unit) % 26),
    );
    this.marker = `marker-${number}-end`;
  }

  async send<Q extends MessageSchema, R extends MessageSchema>(
    [request, response]: readonly [Q, R],
    apiVersion: number,
    body: InferInput<Q>,
  ): Promise<Infer<R>> {
    const api = { apiKey: request.key!, apiVersion };
    const correlationId = new Reader(encodeUtf8(this.tag)).int32();
    const writer = new Writer(new Uint8Array(2 * LARGE_BYTES));
    writer.int32(0);
    encodeRequestHeader(writer, { ...api, correlationId, clientId: "trace" });
    codecFor(request, apiVersion).encode(writer, body);
    writer.patchInt32(0, writer.position - 4);
    const frame = writer.written().slice();
    const reader = new Reader(
      await ask(this.socket, frame, new Uint8Array(1024)),
    );
    decodeResponseHeader(reader, api);
    return codecFor(response, apiVersion).decode(reader);
  }
}

/** Returns the response's error code. */
type Send = (request: Request, partition: number) => Promise<number>;

function producing(name: string, sizeBytes: number): Send {
  return async (request, index) => {
    const value = encodeUtf8(request.marker.padEnd(sizeBytes, "."));
    const records = encodeBatch({
      records: [{ timestampMs: Date.now(), key: null, value, headers: [] }],
      baseOffset: 0,
    });
    const { responses } = await request.send(
      [produceRequest, produceResponse],
      8,
      {
        acks: -1,
        timeoutMs: 60_000,
        topicData: [{ name, partitionData: [{ index, records }] }],
      },
    );
    return responses[0].partitionResponses[0].errorCode;
  };
}

const CONTROL = "Produce with write.caching=true";
const KINDS: Record<string, Send> = {
  "Produce of a small batch": producing("small", 100),
  "Produce of a large batch": producing("large", LARGE_BYTES),
  [CONTROL]: producing("cached", 100),
  "OffsetCommit": async (request, partitionIndex) => {
    const partitions = [
      { partitionIndex, committedOffset: 1, committedMetadata: request.marker },
    ];
    const { topics } = await request.send(
      [offsetCommitRequest, offsetCommitResponse],
      7,
      { groupId: "g", memberId: "", topics: [{ name: "small", partitions }] },
    );
    return topics[0].partitions[0].errorCode;
  },
  "InitProducerId": async (request) =>
    (await request.send([initProducerIdRequest, initProducerIdResponse], 1, {
      transactionalId: request.marker,
      transactionTimeoutMs: 60_000,
    })).errorCode,
};

/** Creates the topics, and waits until the coordinators serve. */
async function prepare(address: string): Promise<void> {
  const admin = createAdmin(denoHost(), { "bootstrap.servers": address });
  try {
    await admin.createTopics(["small", "large", "cached"].map((name) => ({
      name,
      partitionCount: 2,
      configs: Object.fromEntries(
        name === "cached" ? [["write.caching", "true"]] : [],
      ),
    })));
    await admin.listGroupOffsets([{ group: "g", partitions: null }]);
    await admin.describeTransactions(["none"]);
  } finally {
    admin.close();
  }
}

/** Two connections share each partition, so that appends arrive during a sync. */
async function sendAll(port: number, index: number): Promise<Request[]> {
  using socket = await Deno.connect({ hostname: "127.0.0.1", port });
  const requests: Request[] = [];
  for (let round = 0; round < ROUND_COUNT; round++) {
    for (const [kind, send] of Object.entries(KINDS)) {
      const request = new Request(kind, socket);
      equal(await send(request, index % 2), 0, `the error code of ${kind}`);
      requests.push(request);
    }
  }
  return requests;
}

const work = await Deno.makeTempDir({ prefix: "kq-synced-responses-" });
const outputPath = `${work}/trace`;
const broker = new BrokerProcess(work, [
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
], {
  host: "127.0.0.1",
  // With -D, the broker keeps this process id, and so gets the signal that ends it.
  within: [
    ...["strace", "-D", "-f", "-y", "-qq", "--seccomp-bpf", "-o", outputPath],
    ...[
      "-s",
      `${SHOWN_BYTES}`,
      "-e",
      `trace=${CALL_NAMES}`,
      "-e",
      "signal=none",
    ],
  ],
});
let requests: Request[];
try {
  await broker.start();
  await prepare(broker.address);
  requests = (await Promise.all(
    Array.from({ length: CONNECTION_COUNT }, (_, i) => sendAll(broker.port, i)),
  )).flat();
} finally {
  await broker.end("SIGTERM");
}

const calls = parseCalls(await Deno.readTextFile(outputPath));
const results = [...Map.groupBy(requests, ({ kind }) => kind)].map(
  ([kind, all]) => {
    const verdicts = Map.groupBy(
      all,
      ({ tag, marker }) => verdictOf(calls, tag, marker),
    );
    const isPassed = !verdicts.has("no response") &&
      verdicts.has("nothing") === (kind === CONTROL);
    const counts = [...verdicts].map(([verdict, some]) =>
      `${verdict} ${some.length}${isPassed ? "" : ` (${some[0].marker})`}`
    );
    console.log(`${isPassed ? "ok  " : "FAIL"} ${kind}: ${counts.join(", ")}`);
    return isPassed;
  },
);
const failedCount = results.filter((isPassed) => !isPassed).length;
if (failedCount === 0) await Deno.remove(work, { recursive: true });
else console.log(`The trace is ${outputPath}`);
console.log(`${results.length - failedCount} passed, ${failedCount} failed`);
Deno.exitCode = failedCount === 0 ? 0 : 1;
