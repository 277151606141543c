// Thousands of clients of a secured node in one process. They share their encoded requests,
// discard what they fetch, and never retry.

import { equal, ok } from "node:assert/strict";
import { saslLogin } from "../../../core/client/sasl_authentication.ts";
import { KIB, MIB } from "../../../core/platform/base/units.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { sleep } from "../../../core/platform/host/host.ts";
import { createAdmin } from "../../../core/client/admin.ts";
import { encodeBatch } from "../../../core/platform/record/record_batch.ts";
import { encodeRequestFrame } from "../../../core/platform/wire/kafka/frames.ts";
import { fetchRequest } from "../../../core/platform/wire/kafka/messages/fetch.ts";
import {
  PRODUCE,
  TestClient,
} from "../../../core/testing/fixtures/broker_fixture.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../core/platform/wire/kafka/messages/list_offsets.ts";

/** A node of a site that `kq cluster init` wrote. */
export interface Target {
  readonly site: string;
  readonly port: number;
}

const host = denoHost();
const CONNECTING_MAX = 20;
const WRITE_BYTES = 64 * KIB;
const FETCH_BYTES = 50 * MIB;

export async function connectAll(
  { site, port }: Target,
  count: number,
): Promise<TestClient[]> {
  const read = (name: string) => Deno.readTextFileSync(`${site}/${name}`);
  const address = `localhost:${port}`;
  const { settings } = createAdmin(host, {
    "bootstrap.servers": address,
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": "admin",
    "sasl.password": read("admin.password").trim(),
  }).cluster;
  const login = saslLogin(host, settings.login!);
  const tls = {
    identity: null,
    authorities: read("ca.crt"),
    checksHost: true,
    versions: ["TLSv1.3"],
  } as const;
  const connect = async () => {
    const client = new TestClient(
      await host.net.connect({ host: "localhost", port }, { tls }),
    );
    await login({
      address,
      versionOf: () => 1,
      send: ({ request, response }, version, body) =>
        client.call(
          [request, response] as never,
          version,
          body as never,
        ) as never,
      sendBare: () => Promise.reject(new Error("Version 1 has no bare tokens")),
    });
    return client;
  };
  const clients: TestClient[] = [];
  while (clients.length < count) {
    const length = Math.min(CONNECTING_MAX, count - clients.length);
    clients.push(...await Promise.all(Array.from({ length }, connect)));
  }
  return clients;
}

/** A request with `acks=all` and one record that does not compress. */
export function produceFrame(
  topic: string,
  sizeBytes: number,
  compression?: "lz4",
): Uint8Array {
  const value = host.randomBytes(sizeBytes);
  const records = encodeBatch({
    compression,
    records: [{ timestampMs: Date.now(), key: null, value }],
  });
  return encodeRequestFrame(PRODUCE[0], {
    version: 9,
    correlationId: 0,
    clientId: topic,
    body: {
      acks: -1,
      timeoutMs: 300_000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    },
  });
}

/** Sends a request several times, and then reads the responses. @throws At an error code. */
export async function produce(
  client: TestClient,
  frame: Uint8Array,
  count: number,
): Promise<void> {
  for (let sent = 0; sent < count; sent++) {
    for (let start = 0; start < frame.length; start += WRITE_BYTES) {
      await client.io.write(frame.subarray(start, start + WRITE_BYTES));
    }
  }
  for (let read = 0; read < count; read++) {
    const { responses } = await client.respond(PRODUCE[1], 9, 0);
    equal(responses[0].partitionResponses[0].errorCode, 0);
  }
}

/** Each client requests the start of a topic five times. The first `frozenCount` read nothing. */
export async function fetchBacklog(
  clients: readonly TestClient[],
  { topic, frozenCount, durationMs }: {
    topic: string;
    frozenCount: number;
    durationMs: number;
  },
): Promise<void> {
  const discarded = new Uint8Array(MIB);
  const endMs = performance.now() + durationMs;
  const partitions = [{
    partition: 0,
    fetchOffset: 0,
    partitionMaxBytes: FETCH_BYTES,
  }];
  await Promise.all(clients.map(async (client, index) => {
    for (let sent = 0; sent < 5; sent++) {
      await client.send(fetchRequest, 11, {
        replicaId: -1,
        maxWaitMs: 500,
        minBytes: 1,
        maxBytes: FETCH_BYTES,
        topics: [{ topic, partitions }],
      });
    }
    if (index < frozenCount) return await sleep(host.clock, durationMs);
    // Each response has at least one batch of 1 MB.
    for (
      let readBytes = 0;
      readBytes < (performance.now() < endMs ? 5e6 : 1e6);
    ) {
      const count = await client.io.read(discarded);
      ok(count !== null, "The broker closed a consumer's connection");
      readBytes += count;
    }
  }));
}

export async function endOffset(
  client: TestClient,
  name: string,
): Promise<number> {
  const { topics } = await client.call(
    [listOffsetsRequest, listOffsetsResponse],
    2,
    {
      replicaId: -1,
      topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
    },
  );
  return Number(topics[0].partitions[0].offset);
}
