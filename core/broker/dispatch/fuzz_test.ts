// Fuzzes whole brokers: 20,000 valid requests of every API that a broker advertises, most
// of them corrupted, sent as a hostile client would. The broker must stay up, hit no
// unexpected error, keep its memory bounded, and respond to every frame or close its
// connection.
//
//   FUZZ_SEED=7 deno test -A core/broker/dispatch/fuzz_test.ts

import { ok, strictEqual } from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { MIB } from "../../platform/base/units.ts";
import { topicConfig } from "../../platform/config/topic/topic_config.ts";
import { ClassicGroup } from "../../coordinators/groups/classic/classic_group.ts";
import { ConsumerGroup } from "../../coordinators/groups/consumer/consumer_group.ts";
import { HostError } from "../../platform/host/host.ts";
import { FrameStream } from "../../platform/rpc/frame_stream.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type FrameHints,
  randomRequest,
  type RequestFrame,
  requestOfBody,
} from "../../testing/sim/frames.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { retainedBytes } from "../../testing/own_memory.ts";
import { mutate } from "../../testing/sim/mutations.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import { encodeRequestFrame } from "../../platform/wire/kafka/frames.ts";
import { apiVersionsRequest } from "../../platform/wire/kafka/messages/api_versions.ts";
import { servedApis } from "../features/mod.ts";

const FRAME_COUNT = caseCount(4000, 20_000);
const SEED = Number(Deno.env.get("FUZZ_SEED") ?? 20_251_122);

/** How much the process may grow; the frames total only a few megabytes. */
const GROWTH_MAX_BYTES = 400 * MIB;

/** A response that takes longer than this of virtual time waits for something. */
const PATIENCE_MS = 30_000;

const SENTINEL_ID = 0x5e17_1e1d;
const SENTINEL = encodeRequestFrame(apiVersionsRequest, {
  version: 0,
  correlationId: SENTINEL_ID,
  clientId: "sentinel",
  body: {},
});

/** Only these may wait for as long as the request specifies: Fetch, JoinGroup, SyncGroup. */
const WAITING_APIS = new Set([1, 11, 14]);
/** Generated requests have short timeouts. */
const CONFIG = {
  "group.min.session.timeout.ms": 1,
  "group.consumer.migration.policy": "bidirectional",
};

/** Only these may have no response: Produce with acks=0. */
const SILENT_APIS = new Set([0]);

Deno.test(`a broker survives ${FRAME_COUNT} corrupt frames of every API (seed ${SEED})`, async () => {
  console.log(`FUZZ_SEED=${SEED}`);
  const sim = simHost(SEED);
  const before = retainedBytes();
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, CONFIG);
    const fuzzer = new Fuzzer(sim, broker);
    await fuzzer.run();
    ok(fuzzer.seenKeys.size === servedApis.length, "not every API was met");
    ok(fuzzer.responseCount > FRAME_COUNT / 4, `${fuzzer.responseCount}`);
    ok(fuzzer.closedCount > FRAME_COUNT / 100, `${fuzzer.closedCount}`);
    console.log(
      `${fuzzer.responseCount} answered, ${fuzzer.closedCount} closed`,
    );
    strictEqual(await broker.stop(), true);
    // A broker must be able to restart on whatever the frames left on disk.
    const again = await TestBroker.start(sim.host, CONFIG);
    await new Fuzzer(sim, again).checkHealth("the restart");
    strictEqual(await again.stop(), true);
  }, { limitMs: Infinity });
  const grownBytes = retainedBytes() - before;
  ok(grownBytes < GROWTH_MAX_BYTES, `grew by ${grownBytes} bytes`);
});

class Fuzzer {
  readonly seenKeys = new Set<number>();
  responseCount = 0;
  closedCount = 0;
  readonly #sim: SimHost;
  readonly #broker: TestBroker;
  readonly #random = new SimRandom(SEED);
  readonly #captured: readonly RequestFrame[] = capturedRequests();
  #hints: FrameHints = { topics: [], topicIds: [], configKeys: [] };
  #client: FuzzClient | null = null;
  #failure: Error | null = null;

  constructor(sim: SimHost, broker: TestBroker) {
    this.#sim = sim;
    this.#broker = broker;
    broker.running.failed.then((error) => this.#failure = error);
  }

  async run(): Promise<void> {
    let other: Uint8Array = new Uint8Array(0);
    for (let i = 0; i < FRAME_COUNT; i++) {
      if (i % 250 === 0) await this.#prepare();
      if (i % 1000 === 999) await this.checkHealth(`frame ${i}`);
      const request = this.#request();
      this.seenKeys.add(request.key);
      const { bytes, how } = mutate(request.bytes, this.#random, other);
      const name = `frame ${i}: ${request.name} v${request.version}, ${how}`;
      if (this.#random.chance(0.02)) await this.#lie(bytes);
      else await this.#send(bytes, name);
      this.#checkLines(name, bytes);
      other = request.bytes;
    }
  }

  #request(): RequestFrame {
    const random = this.#random;
    if (random.chance(0.2)) return random.pick(this.#captured);
    const api = random.pick(servedApis);
    const { minVersion, maxVersion } = api;
    const version = minVersion + random.below(maxVersion - minVersion + 1);
    return randomRequest(api, version, random, this.#hints);
  }

  /** Sends a frame, and one after it whose response shows that it was dealt with. */
  async #send(bytes: Uint8Array, name: string): Promise<void> {
    this.#client ??= await FuzzClient.connect(this.#sim, this.#broker);
    const client = this.#client;
    const outcome = await client.exchange(bytes);
    const apiKey = bytes.length < 2 ? -1 : bytes[0] << 8 | bytes[1];
    if (outcome === "answered") {
      this.responseCount += 1;
      return;
    }
    if (outcome === "silent") {
      return ok(SILENT_APIS.has(apiKey), `${name}: no answer\n${hex(bytes)}`);
    }
    if (outcome === "waiting") {
      ok(WAITING_APIS.has(apiKey), `${name}: still waits\n${hex(bytes)}`);
    } else {
      this.closedCount += 1;
    }
    client.close();
    this.#client = null;
  }

  /** Sends a frame with a false size prefix, and disconnects. */
  async #lie(bytes: Uint8Array): Promise<void> {
    const random = this.#random;
    const client = await FuzzClient.connect(this.#sim, this.#broker);
    const size = random.pick([
      -1,
      0,
      -(2 ** 31),
      2 ** 31 - 1,
      100 * MIB + 1,
      100 * MIB,
      bytes.length + 1 + random.below(1000),
      random.below(bytes.length + 1),
    ]);
    await client.write(framed(bytes, size));
    const isClosed = await client.isClosedWithin(1000);
    const isImpossible = size <= 0 || size > 100 * MIB;
    ok(isClosed || !isImpossible, `a frame of ${size} bytes was not refused`);
    client.close();
  }

  /** Topics that a request may find, and their ids. */
  async #prepare(): Promise<void> {
    const { cluster } = this.#broker.broker;
    for (const name of ["a", "b"]) {
      if (cluster.image.topics.has(name)) continue;
      await this.#broker.createTopic(name, { partitionCount: 3 });
    }
    const topics = [...cluster.image.topics.values()];
    this.#hints = {
      topics: ["a", "b", "c", topics[this.#random.below(topics.length)].name],
      topicIds: topics.slice(0, 5).map(({ topicId }) => topicId),
      configKeys: Object.keys(topicConfig.rows),
      memberIds: memberIdsOf(this.#broker),
    };
  }

  /** Checks that a topic can be created and accepts records. */
  async checkHealth(when: string): Promise<void> {
    const name = `health-${when.replaceAll(" ", "-")}`;
    await this.#broker.createTopic(name);
    const client = await this.#broker.connect();
    const { errorCode, baseOffset } = await produceOne(
      client,
      name,
      batchOf(["x", "y"]),
    );
    strictEqual(errorCode, 0, `after ${when}`);
    strictEqual(baseOffset, 0);
    client.io.close();
    const heldBytes = retainedBytes();
    ok(heldBytes < 2 * GROWTH_MAX_BYTES, `holds ${heldBytes} bytes`);
  }

  /** Checks that the broker logged no unexpected error. */
  #checkLines(name: string, bytes: Uint8Array): void {
    const lines = this.#broker.lines as string[];
    const bad = lines.find((line) => /^Failed to|stops after/.test(line));
    ok(bad === undefined, `${name}: ${bad}\n${hex(bytes)}`);
    ok(this.#failure === null, `${name}: ${this.#failure?.stack}`);
    lines.length = 0;
  }
}

/** Current group members: some of each kind. */
function memberIdsOf({ broker }: TestBroker): string[] {
  const ids: string[] = [];
  for (const shard of broker.groups.shards()) {
    for (const group of shard.state.groups.values()) {
      if (
        group instanceof ClassicGroup || group instanceof ConsumerGroup
      ) ids.push(...[...group.members.keys()].slice(-3));
    }
  }
  return ids.slice(-20);
}

/** The outcome of a frame. */
type Outcome = "answered" | "silent" | "waiting" | "closed";

class FuzzClient {
  readonly #sim: SimHost;
  readonly #io;
  readonly #frames: FrameStream;

  private constructor(
    sim: SimHost,
    io: Awaited<ReturnType<SimHost["host"]["net"]["connect"]>>,
  ) {
    this.#sim = sim;
    this.#io = io;
    this.#frames = new FrameStream(io, { frameMaxBytes: 200 * MIB });
  }

  static async connect(sim: SimHost, broker: TestBroker): Promise<FuzzClient> {
    const { address } = broker.running.addresses[0];
    return new FuzzClient(sim, await sim.host.net.connect(address));
  }

  async exchange(bytes: Uint8Array): Promise<Outcome> {
    await this.write(framed(bytes, bytes.length));
    await this.write(SENTINEL);
    let responseCount = 0;
    for (;;) {
      const frame = await this.#within(PATIENCE_MS, this.#next());
      if (frame === "late") return "waiting";
      if (frame === null) return "closed";
      const view = new DataView(frame.buffer, frame.byteOffset);
      if (frame.length >= 4 && view.getInt32(0) === SENTINEL_ID) {
        return responseCount === 0 ? "silent" : "answered";
      }
      responseCount += 1;
      ok(responseCount <= 1, "one frame got more than one answer");
    }
  }

  async isClosedWithin(limitMs: number): Promise<boolean> {
    for (;;) {
      const frame = await this.#within(limitMs, this.#next());
      if (frame === "late") return false;
      if (frame === null) return true;
    }
  }

  /** A broker may close while something is being sent to it. */
  async write(bytes: Uint8Array): Promise<void> {
    await this.#io.write(bytes).catch((error) => {
      if (!(error instanceof HostError)) throw error;
    });
  }

  close(): void {
    this.#io.close();
  }

  #next(): Promise<Uint8Array | null> {
    return this.#frames.next().catch((error) => {
      if (error instanceof HostError) return null;
      throw error;
    });
  }

  #within<T>(limitMs: number, promise: Promise<T>): Promise<T | "late"> {
    const late = Promise.withResolvers<"late">();
    const callOff = this.#sim.host.clock.after(
      limitMs,
      () => late.resolve("late"),
    );
    return Promise.race([promise, late.promise]).finally(callOff);
  }
}

/** Requests that Apache Kafka wrote, of the APIs and versions that are served. */
function capturedRequests(): RequestFrame[] {
  const url = new URL(
    "../../../testdata/wire/kafka-messages.jsonl.gz",
    import.meta.url,
  );
  const text = new TextDecoder().decode(gunzipSync(Deno.readFileSync(url)));
  const byName = new Map(servedApis.map((api) => [api.request.name, api]));
  const frames: RequestFrame[] = [];
  for (const line of text.split("\n")) {
    if (line === "") continue;
    const { name, version, hex } = JSON.parse(line);
    const api = byName.get(name);
    if (api === undefined) continue;
    if (version < api.minVersion || version > api.maxVersion) continue;
    frames.push(requestOfBody(api, version, Uint8Array.fromHex(hex)));
  }
  return frames;
}

function framed(bytes: Uint8Array, size: number): Uint8Array {
  const frame = new Uint8Array(4 + bytes.length);
  new DataView(frame.buffer).setInt32(0, size);
  frame.set(bytes, 4);
  return frame;
}

function hex(bytes: Uint8Array): string {
  return bytes.subarray(0, 2000).toHex();
}
