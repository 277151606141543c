// The part of a broker's registry that runs on its own thread: the replay of `_schemas`, the REST
// API's routes, and the validation that is too costly for the main thread. The libraries parse a
// schema in one step, which takes about a second for the largest ones.

import {
  CallChannel,
  type ChannelMessage,
} from "../../../platform/host/call_channel.ts";
import type { Clock } from "../../../platform/host/host.ts";
import type { Post } from "../../../platform/host/threads.ts";
import {
  batchIsControl,
  batchLastOffset,
} from "../../../platform/record/batch_header.ts";
import {
  batchesIn,
  recordsOfBatch,
} from "../../../platform/record/record_stream.ts";
import {
  type LogRecord,
  LogRegistry,
} from "../../../processing/schemas/registry/log_registry.ts";
import { RegistryError } from "../../../processing/schemas/registry/registry.ts";
import {
  errorCodeOf,
  respondFrom,
} from "../../../processing/schemas/registry/registry_server.ts";
import { findSchema } from "../../../processing/schemas/registry/subject_validators.ts";
import {
  type BrokerMethods,
  ERROR_CLASSES,
  memoryLimits,
  remoteRegistry,
  type RequestHead,
  type SchemaOrigin,
  servedRegistry,
  type ServiceMethods,
  type SupervisorMethods,
} from "./registry_calls.ts";
import { RecordValidator, THREAD_LIMITS } from "./validate_records.ts";
import {
  type TimeShare,
  TimeShares,
} from "../../../processing/schemas/registry/time_share.ts";

type Broker = CallChannel<BrokerMethods & SupervisorMethods>;

/** The main thread compiles a schema too if it took at most this long here. */
const CHEAP_COMPILE_MS = 15;

/** At most 256 Ki code points, so that no piece of a response ends inside a surrogate pair. */
const RESPONSE_PIECE = /[^]{1,262144}/gu;

/** @returns The channel that gets the main thread's messages. */
export function startRegistryService(
  post: Post<ChannelMessage>,
  clock: Clock,
  heapBytes?: number,
): Broker {
  const { stateBytes, cacheBytes, valueBytes } = memoryLimits(heapBytes);
  const limits = { ...THREAD_LIMITS, valueBytes };
  let current: string | null = null;
  const worksFor = (principal: string | null) => {
    if (principal !== current) notify(broker.call("worksFor", principal));
    current = principal;
  };
  const shares = new TimeShares(clock, worksFor);
  const registry = new LogRegistry(
    {
      topicId: () => broker.call("topicId"),
      clusterId: () => broker.call("clusterId"),
      async *read(from) {
        for await (const records of readSchemas(broker, from[0])) {
          worksFor(null);
          yield records;
        }
        worksFor("");
      },
      append: (key, value) => broker.call("append", key, value),
    },
    clock,
    "BACKWARD",
    (line) => notify(broker.call("warn", line)),
    stateBytes,
  );
  const external = remoteRegistry((...args) =>
    broker.call("external", ...args)
  );
  let cache: { topicId: string; validator: RecordValidator } | null = null;
  const validatorOf = ({ topicId, isExternal }: SchemaOrigin) => {
    if (cache?.topicId !== topicId) {
      const find = (id: number) =>
        findSchema(isExternal ? external : registry, id);
      cache = {
        topicId,
        validator: new RecordValidator(find, clock, limits, cacheBytes),
      };
    }
    return cache.validator;
  };
  const methods: ServiceMethods = {
    ping() {},
    registry: servedRegistry(() => registry),
    respond: (requestId, head) =>
      shares.use(
        head.principal,
        (share) => respond(broker, registry, requestId, head, share),
      ),
    async lookUp(origin, id, principal) {
      const entry = await shares.use(
        principal,
        (share) => validatorOf(origin).schemas.fetch(id, { principal, share }),
      );
      return entry && {
        subjects: entry.subjects,
        source: entry.compileMs <= CHEAP_COMPILE_MS ? entry.source : null,
      };
    },
    async validate(origin, records) {
      const error = await shares.use(
        records.principal,
        (share) =>
          share.batches.run(() => {
            worksFor(records.principal);
            return validatorOf(origin).validate(records, share);
          }),
      );
      if (error !== null) throw error;
    },
  };
  const broker: Broker = new CallChannel({
    post,
    methods,
    errorClasses: ERROR_CLASSES,
  });
  return broker;
}

/** For a call whose result is not needed. Its failure must not end the thread. */
function notify(call: Promise<void>): void {
  call.catch(() => {});
}

async function respond(
  broker: Broker,
  registry: LogRegistry,
  id: number,
  { accept, ...head }: RequestHead,
  share: TimeShare,
): Promise<void> {
  async function* body(): AsyncIterable<Uint8Array> {
    for (let piece; (piece = await broker.call("readBody", id)) !== null;) {
      yield piece;
    }
  }
  try {
    await respondFrom(registry, {
      ...head,
      header: (name) => name === "accept" ? accept : null,
      body: body(),
      begin: (...args) => notify(broker.call("begin", id, ...args)),
      async write(text) {
        for (const [piece] of text.matchAll(RESPONSE_PIECE)) {
          await broker.call("write", id, piece);
        }
      },
      // The main thread ends the response when this call returns.
      end() {},
    }, {
      share,
      require: (_, topic) => broker.call("requireWrite", id, topic),
      throttle: (sizeBytes) => broker.call("throttle", id, sizeBytes),
      audit: (change) => notify(broker.call("audit", id, change)),
    });
  } catch (error) {
    throw new RegistryError(errorCodeOf(error), (error as Error).message);
  }
}

/** Reads `_schemas` to its current end. */
async function* readSchemas(
  broker: Broker,
  fromOffset: number | undefined,
): AsyncIterable<readonly LogRecord[]> {
  let next = fromOffset ?? await broker.call("startOffset");
  for (let end = Infinity; next < end;) {
    const { records, highWatermark } = await broker.call("fetch", next);
    end = Math.min(end, highWatermark);
    const spans = [...batchesIn(records)];
    // Compaction has removed everything up to the high watermark.
    if (spans.length === 0) return;
    for (const span of spans) {
      const isBatch = span.magic === 2;
      const all = recordsOfBatch(records, span);
      if (!(isBatch && batchIsControl(records, span.position))) {
        yield all.flatMap(({ offset, key, value }) =>
          offset >= next ? [{ partition: 0, offset, key, value }] : []
        );
      }
      next = 1 +
        (isBatch
          ? batchLastOffset(records, span.position)
          : all.at(-1)!.offset);
    }
  }
}
