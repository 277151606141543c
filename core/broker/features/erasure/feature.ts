// Erasing single records: the two APIs of `kq topic erase`. Both need Read and Delete on the topic.
// A third API tells the readers of a topic about its erasures.

import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  appendErasureTombstonesRequest,
  appendErasureTombstonesResponse,
  describeErasuresRequest,
  describeErasuresResponse,
  eraseRecordsRequest,
  eraseRecordsResponse,
} from "../../../platform/wire/kafka/messages/erasure.ts";
import { isInternalTopic } from "../../../replication/metadata/topic_name.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import { ErasureJobs } from "./erasure_jobs.ts";
import { ErasureLedger } from "./erasure_ledger.ts";
import { appendTombstones } from "./tombstones.ts";

const OK = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null };
const topicOf = ({ topic }: { readonly topic: string }): string => topic;
const REQUIRES = [
  ["Read", "Topic", topicOf],
  ["Delete", "Topic", topicOf],
] as const;

function rejectInternal(topic: string): void {
  if (!isInternalTopic(topic)) return;
  throw new KafkaError(
    "INVALID_TOPIC_EXCEPTION",
    `Cannot erase records of the internal topic ${topic}.`,
  );
}

const eraseRecords = serve(eraseRecordsRequest, eraseRecordsResponse, {
  versions: [0, 0],
  requires: REQUIRES,
  handle: async (request, { broker }: HandlerContext<"features">) => {
    rejectInternal(request.topic);
    const jobs = broker.features.get(ErasureJobs);
    const jobId = request.jobId || jobs.start(request);
    return { ...OK, ...await jobs.status(request.topic, jobId) };
  },
  failure: (failure) => ({ ...OK, ...failure, jobId: 0, partitions: [] }),
});

const appendErasureTombstones = serve(
  appendErasureTombstonesRequest,
  appendErasureTombstonesResponse,
  {
    versions: [0, 0],
    requires: REQUIRES,
    handle: async (
      request,
      { broker }: HandlerContext<"partitions" | "admission" | "purgatory">,
    ) => {
      rejectInternal(request.topic);
      return { ...OK, isAppended: await appendTombstones(broker, request) };
    },
    failure: (failure) => ({ ...OK, ...failure, isAppended: false }),
  },
);

const describeErasures = serve(
  describeErasuresRequest,
  describeErasuresResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: async (
      { topics, isCached },
      { broker, authorizer }: HandlerContext<"features">,
    ) => {
      for (const topic of topics) authorizer.need("Describe", "Topic", topic);
      const { ledger } = broker.features.get(ErasureJobs);
      const partitions = (await ledger.list(topics, isCached)).map((entry) => ({
        ...entry,
        ranges: isCached
          ? []
          : entry.erasures.flatMap(({ epoch, ranges }) =>
            ranges.map(([start, end]) => ({ epoch, start, end }))
          ),
      }));
      return { ...OK, partitions };
    },
    failure: (failure) => ({ ...OK, ...failure, partitions: [] }),
  },
);

export const erasureFeature: BrokerFeature = {
  apis: [eraseRecords, appendErasureTombstones, describeErasures],
  start: ({ broker, session }) => {
    const ledger = new ErasureLedger(session, broker.host.clock);
    const jobs = new ErasureJobs(broker, ledger);
    return { service: jobs, stop: () => jobs.stop() };
  },
};
