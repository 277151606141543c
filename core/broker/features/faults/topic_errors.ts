// Finds the topics of a request, and fails some of them while the others are served.

import type { RequestContext, ServedApi } from "../../api/context.ts";
import type { Failure } from "../../common/error_response.ts";
import { NO_BYTES } from "../../../platform/base/bytes.ts";
import type { FetchRequest } from "../../../platform/wire/kafka/messages/fetch.ts";
import type { FaultRule } from "./types.ts";

/** By API: the fields of the request and of the response that list topics. */
export const TOPIC_LISTS: Readonly<Record<string, readonly [string, string]>> =
  {
    Produce: ["topicData", "responses"],
    Fetch: ["topics", "responses"],
    ListOffsets: ["topics", "topics"],
    Metadata: ["topics", "topics"],
    OffsetCommit: ["topics", "topics"],
    TxnOffsetCommit: ["topics", "topics"],
    CreateTopics: ["topics", "topics"],
    CreatePartitions: ["topics", "results"],
    DeleteRecords: ["topics", "topics"],
  };

interface TopicEntry {
  readonly name?: string | null;
  readonly topic?: string;
  readonly topicId?: string;
}

type Message = Readonly<Record<string, readonly TopicEntry[] | null>>;

/** One decoded request, with what serves it. */
export interface Call {
  readonly name: string;
  readonly api: ServedApi;
  readonly request: unknown;
  readonly context: RequestContext;
}

function nameOf({ context }: Call, entry: TopicEntry): string | undefined {
  return entry.name || entry.topic ||
    context.broker.cluster.image.topicsById.get(entry.topicId ?? "")?.name;
}

export function hasTopic(call: Call, topic: string): boolean {
  if (!(call.name in TOPIC_LISTS)) return false;
  const entries = (call.request as Message)[TOPIC_LISTS[call.name][0]];
  // A Metadata request without a list asks for all topics.
  return entries?.some((entry) => nameOf(call, entry) === topic) ?? true;
}

/** Builds the response for an injected error; `null` if it has no error field. */
export async function errorResponse(
  call: Call,
  { topic, when }: FaultRule,
  failure: Failure,
): Promise<unknown> {
  const { name, api } = call;
  // `failure` reads the records after the handler, which must therefore keep the frame.
  const context = api.borrowsFrame
    ? { ...call.context, resources: undefined }
    : call.context;
  const request = call.request as Message;
  if (!(name in TOPIC_LISTS)) {
    if (when === "after") await api.handle(request, context);
    return api.failure(failure, request, context);
  }
  const [input, output] = TOPIC_LISTS[name];
  const fails = (entry: TopicEntry) =>
    topic === undefined || nameOf(call, entry) === topic;
  const others = request[input]?.filter((entry) => !fails(entry)) ?? null;
  // A Metadata response needs its brokers, and a failed fetch does not wait.
  const served = await api.handle(
    when === "after" || name === "Metadata"
      ? request
      : { ...request, [input]: others, maxWaitMs: 0 },
    context,
  ) as Message | null;
  if (served === null) return null;
  const failed = (name === "Metadata" ? served[output]! : request[input]!)
    .filter(fails);
  const errors = name === "Fetch"
    ? fetchErrors(failed as FetchRequest["topics"], failure)
    : (api.failure(
      failure,
      { ...request, [input]: failed },
      context,
    ) as Message)[output]!;
  const kept = served[output]!.filter((entry) => !fails(entry));
  return { ...served, [output]: [...kept, ...errors] };
}

/** Clients expect these errors for each partition, not for the whole fetch. */
function fetchErrors(topics: FetchRequest["topics"], { errorCode }: Failure) {
  return topics.map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition }) => ({
      partitionIndex: partition,
      errorCode,
      highWatermark: -1,
      records: NO_BYTES,
    })),
  }));
}
