// The parameters of a read, and the offsets at which it starts. For each partition, the first of
// these applies: the request's position, the group's committed offset, and `from`.

import { Admin } from "../../client/admin.ts";
import { listGroupOffsets } from "../../client/admin/group_offsets.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { listOffsetsAt } from "../../client/topic_lookups.ts";
import { MINUTE_MS, SECOND_MS } from "../../platform/base/units.ts";
import { shortened } from "../../processing/schemas/errors.ts";
import {
  parseDuration,
  parseTime,
} from "../cli/expressions/time_expression.ts";
import { isOfOtherTopic, parsePosition, type Position } from "./position.ts";
import {
  invalidParameter,
  parseParameters,
  type RestRequest,
  usesSchemas,
  wholeNumber,
} from "./request.ts";
import { RestError } from "./rest_error.ts";
import { expectPartition, type TopicInfo } from "./user_clients.ts";

const PARAMETERS = [
  "offsets",
  "group",
  "from",
  "partitions",
  "limit",
  "timeout",
  "decode",
] as const;

const TIMEOUT_MS = 10 * SECOND_MS;
const TIMEOUT_MS_MAX = MINUTE_MS;
const GROUP_LENGTH_MAX = 255;
/** A position must fit into the head of a request. */
const PARTITIONS_MAX = 500;

export interface ReadOptions {
  readonly position: Position | null;
  readonly group: string | null;
  /** A timestamp, or an `OffsetAt`. */
  readonly from: number;
  /** `null` for all, including those that are added later. */
  readonly partitions: readonly number[] | null;
  readonly limit: number | null;
  readonly timeoutMs: number;
  readonly usesSchemas: boolean;
}

/** @throws {RestError} 400 */
export function readOptions(
  query: string,
  lastEventId: string | null,
  nowMs: number,
): ReadOptions {
  const given = parseParameters(query, PARAMETERS);
  const { offsets, group, from = "earliest", limit, timeout } = given;
  if (limit !== undefined && wholeNumber("limit", limit) === 0) {
    throw invalidParameter("limit", "at least 1", limit);
  }
  const partitions = given.partitions?.split(",")
    .map((text) => wholeNumber("partitions", text));
  return {
    position: lastEventId
      ? parsePosition("Last-Event-ID", lastEventId)
      : offsets
      ? parsePosition("offsets", offsets)
      : null,
    group: group === undefined ? null : groupName(group),
    from: startOf(from, nowMs),
    partitions: partitions ? [...new Set(partitions)] : null,
    limit: limit === undefined ? null : Number(limit),
    timeoutMs: timeout === undefined ? TIMEOUT_MS : timeoutOf(timeout),
    usesSchemas: usesSchemas("decode", given.decode),
  };
}

export function groupName(text: string): string {
  if (text !== "" && text.length <= GROUP_LENGTH_MAX) return text;
  throw invalidParameter("group", `1 to ${GROUP_LENGTH_MAX} characters`, text);
}

function startOf(text: string, nowMs: number): number {
  if (text === "earliest" || text === "latest") return OffsetAt[text];
  // In a URL, the plus sign of a time zone arrives as a space.
  const timestampMs = parseTime(
    text.replace(/(T[\d:.]+) (?=\d)/, "$1+"),
    nowMs,
  );
  if (timestampMs !== null) return Math.max(timestampMs, 0);
  throw invalidParameter(
    "from",
    "earliest, latest, a time such as 2026-03-01T12:00Z, or an age such as 15m",
    text,
  );
}

function timeoutOf(text: string): number {
  const timeoutMs = text === "0"
    ? 0
    : /^[\d.]+$/.test(text)
    ? null
    : parseDuration(text);
  if (timeoutMs !== null && timeoutMs <= TIMEOUT_MS_MAX) return timeoutMs;
  throw invalidParameter(
    "timeout",
    "0, or a duration such as 500ms, up to 60s",
    text,
  );
}

/** @throws {RestError} If the position cannot be one of this topic. */
export function checkPosition(topic: TopicInfo, position: Position): void {
  if (isOfOtherTopic(position, topic.topicId)) {
    throw new RestError(
      409,
      `the position is not of the current topic ${topic.name}, which may have been deleted and created again; ` +
        "read without it, or remove its @ID to use its offsets anyway",
    );
  }
  for (const partition of position.offsets.keys()) {
    expectPartition(topic, partition);
  }
}

export function expectGroupAccess(
  { caller }: RestRequest,
  operation: "Read" | "Describe",
  group: string,
): void {
  if (caller.may?.(operation, "Group", group) !== false) return;
  throw new RestError(
    40301,
    `this user lacks the permission ${operation} on the group ${
      shortened(group)
    }; grant it with kq acl add`,
  );
}

/** The offsets at a timestamp or an `OffsetAt`, as a reader of committed records sees them. */
export function offsetsAt(
  { client }: RestRequest,
  topic: string,
  partitions: readonly number[],
  at: number,
): Promise<number[]> {
  return listOffsetsAt(
    new Admin(client.cluster),
    partitions.map((partition) => ({ topic, partition })),
    at,
    "read_committed",
  );
}

/** @returns The offset of each partition that is read, in the order of the partitions. */
export async function startOffsets(
  request: RestRequest,
  topic: TopicInfo,
  { position, group, from, partitions: selected }: ReadOptions,
): Promise<Map<number, number>> {
  const partitions = selected ??
    Array.from({ length: topic.partitionCount }, (_, index) => index);
  for (const partition of partitions) expectPartition(topic, partition);
  if (partitions.length > PARTITIONS_MAX) {
    throw new RestError(
      400,
      `a request reads at most ${PARTITIONS_MAX} partitions; select some, as in partitions=0,1,2`,
    );
  }
  if (position !== null) checkPosition(topic, position);
  const offsets = new Map(position?.offsets);
  const missing = () => partitions.filter((each) => !offsets.has(each));
  // A partition that the server's own position lacks is new, and all its records are unread.
  const isResumed = position?.topicId != null;
  if (group !== null && !isResumed && missing().length > 0) {
    await addCommitted(request, topic.name, group, offsets, missing());
  }
  const rest = missing(), at = isResumed ? OffsetAt.earliest : from;
  if (rest.length > 0) {
    const lookUp = (at: number) => offsetsAt(request, topic.name, rest, at);
    // The end comes first, so that a record that arrives between the lookups is not skipped.
    const ends = at < 0 ? [] : await lookUp(OffsetAt.latest);
    for (const [index, offset] of (await lookUp(at)).entries()) {
      offsets.set(rest[index], offset < 0 ? ends[index] : offset);
    }
  }
  return new Map(
    partitions.toSorted((a, b) => a - b).map((
      each,
    ) => [each, offsets.get(each)!]),
  );
}

async function addCommitted(
  request: RestRequest,
  topic: string,
  group: string,
  offsets: Map<number, number>,
  partitions: readonly number[],
): Promise<void> {
  expectGroupAccess(request, "Describe", group);
  const { cluster } = request.client;
  const [{ error, value }] = await listGroupOffsets(
    cluster,
    [{
      group,
      partitions: partitions.map((partition) => ({ topic, partition })),
    }],
    { deadlineMs: cluster.deadline(), requireStable: true },
  );
  if (error !== null) throw error;
  for (const { partition, offset, error } of value!) {
    if (error !== null) throw error;
    if (offset >= 0) offsets.set(partition, offset);
  }
}
