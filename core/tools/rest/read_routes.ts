// Reading without state in the server: pages of records, server-sent events, and commits.
//
// Source: WHATWG HTML, "Server-sent events".

import { Admin } from "../../client/admin.ts";
import { listOffsetsAt } from "../../client/topic_lookups.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { KIB, MIB, SECOND_MS } from "../../platform/base/units.ts";
import type { HttpExchange } from "../../platform/host/http.ts";
import { giveWay } from "../../platform/host/host.ts";
import { shortened } from "../../processing/schemas/errors.ts";
import { parsePosition } from "./position.ts";
import {
  checkPosition,
  expectGroupAccess,
  groupName,
  type ReadOptions,
  readOptions,
} from "./read_start.ts";
import {
  parseParameters,
  type RestRequest,
  type RestResponse,
} from "./request.ts";
import { RestError, restErrorOf } from "./rest_error.ts";
import { TopicReader } from "./topic_reader.ts";
import type { TopicInfo } from "./user_clients.ts";

const PAGE_RECORDS = 500;
/** A page ends with the record that reaches this length. */
const PAGE_LENGTH = MIB;
const PIECE_LENGTH = 64 * KIB;
/** An idle stream gets a comment this often, so that proxies keep it open. */
const HEARTBEAT_MS = 10 * SECOND_MS;
const RETRY_MS = SECOND_MS;

export function wantsStream(exchange: HttpExchange): boolean {
  return exchange.method === "GET" && exchange.path.endsWith("/records") &&
    (exchange.header("accept")?.includes("text/event-stream") ?? false);
}

export function beginStream(response: RestResponse): string {
  response.begin(200, {
    "content-type": "text/event-stream",
    // nginx would hold the events back.
    "x-accel-buffering": "no",
  });
  return `retry: ${RETRY_MS}\n`;
}

export function errorEvent(error: RestError): string {
  return `event: error\ndata: ${error.json}\n\n`;
}

export async function readRecords(
  request: RestRequest,
  topic: TopicInfo,
): Promise<void> {
  const { exchange, client, stopping } = request;
  const options = readOptions(
    exchange.query,
    exchange.header("last-event-id"),
    client.cluster.host.clock.wallMs(),
  );
  const reader = await TopicReader.open(request, topic, options);
  const ending = new AbortController();
  const end = () => ending.abort();
  const { gone } = exchange;
  if (gone.aborted || stopping.isStopping) end();
  gone.addEventListener("abort", end);
  stopping.readers.add(end);
  try {
    const send = wantsStream(exchange) ? sendStream : sendPage;
    await send(request, reader, options, ending.signal);
  } finally {
    stopping.readers.delete(end);
  }
}

async function sendPage(
  { client, caller, lease, metrics, response }: RestRequest,
  reader: TopicReader,
  { limit, timeoutMs }: ReadOptions,
  ending: AbortSignal,
): Promise<void> {
  const deadlineMs = client.cluster.deadline(timeoutMs);
  const records: string[] = [];
  let length = 0;
  try {
    // A batch may hold only aborted records, or the marker of a transaction.
    while (
      records.length === 0 && await reader.fill(deadlineMs, ending)
    ) {
      while (records.length < (limit ?? PAGE_RECORDS) && length < PAGE_LENGTH) {
        const json = await reader.take();
        if (json === null) break;
        records.push(json);
        length += json.length;
      }
      if (ending.aborted) break;
    }
  } catch (error) {
    // Otherwise, the next request gets the error.
    if (records.length === 0) throw error;
  }
  reader.discard();
  await caller.verify();
  metrics.readCount += records.length;
  await response.sendResult(
    `{"records":[${records.join()}],"next":"${reader.next}"}`,
    lease,
  );
}

/** Each event's id is the position after it, which an EventSource sends when it reconnects. */
async function sendStream(
  { client, caller, lease, metrics, response, exchange }: RestRequest,
  reader: TopicReader,
  { limit }: ReadOptions,
  ending: AbortSignal,
): Promise<void> {
  const { cluster } = client, { clock } = cluster.host;
  let sentPosition = "",
    piece = "",
    heldBytes = 0,
    leftCount = limit ?? Infinity;
  const flush = async (): Promise<void> => {
    const { next } = reader;
    if (next !== sentPosition) {
      piece += `event: position\nid: ${next}\ndata: {"next":"${next}"}\n\n`;
    }
    sentPosition = next;
    await caller.verify();
    if (!response.hasBegun) piece = beginStream(response) + piece;
    await lease.waitForClient(exchange.write(piece || ":\n\n"));
    lease.give(heldBytes);
    [piece, heldBytes] = ["", 0];
  };
  const sendFetched = async (): Promise<void> => {
    for (let json; leftCount > 0 && (json = await reader.take()) !== null;) {
      sentPosition = reader.next;
      piece += `id: ${sentPosition}\ndata: ${json}\n\n`;
      heldBytes += 2 * json.length;
      leftCount--;
      metrics.readCount++;
      if (piece.length < PIECE_LENGTH) continue;
      await flush();
      await giveWay(clock);
      if (ending.aborted) return;
    }
  };
  metrics.streamCount++;
  try {
    while (!ending.aborted && leftCount > 0) {
      // The first fetch does not wait, and comes before the status, which shows a wrong position.
      const waitMs = response.hasBegun ? HEARTBEAT_MS : 0;
      let failure: RestError | null = null;
      try {
        if (await reader.fill(cluster.deadline(waitMs), ending)) {
          await sendFetched();
        }
      } catch (error) {
        failure = restErrorOf(error);
        reader.discard();
      }
      if (failure?.isRetriable) {
        piece += `: waiting: ${failure.message.replaceAll(/\s+/g, " ")}\n\n`;
      }
      if (failure === null || piece !== "") await flush();
      if (failure?.isRetriable === false) throw failure;
      if (failure !== null) await cluster.sleep(RETRY_MS);
    }
    exchange.end();
  } finally {
    metrics.streamCount--;
  }
}

export async function commitPosition(
  request: RestRequest,
  topic: TopicInfo,
): Promise<void> {
  const { exchange, response, client: { cluster } } = request;
  const given = parseParameters(exchange.query, ["group", "offsets"]);
  const group = groupName(given.group ?? "");
  const position = parsePosition("offsets", given.offsets ?? "");
  checkPosition(topic, position);
  expectGroupAccess(request, "Read", group);
  const offsets = [...position.offsets].map(([partition, offset]) => (
    { topic: topic.name, partition, offset }
  ));
  const ends = await listOffsetsAt(
    new Admin(cluster),
    offsets,
    OffsetAt.latest,
  );
  for (const [index, { partition, offset }] of offsets.entries()) {
    if (offset <= ends[index]) continue;
    throw new RestError(
      409,
      `offset ${offset} is past the end of ${topic.name}:${partition}, which is ${
        ends[index]
      }; commit the next of a response`,
    );
  }
  const results = await new Admin(cluster).alterGroupOffsets(group, offsets);
  for (const { error } of results) {
    if (error === null) continue;
    throw error.errorName === "UNKNOWN_MEMBER_ID"
      ? new RestError(
        409,
        `group ${
          shortened(group)
        } has members, which commit its offsets; stop them, or use another group`,
      )
      : error;
  }
  response.send(200, JSON.stringify({ group, offsets }));
}
