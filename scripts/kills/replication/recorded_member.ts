// A group member that reads a topic, commits what it has read, and records all of it in a
// history. It keeps running through any broker fault.

import { decodeUtf8 } from "../../../core/platform/base/bytes.ts";
import type { RecordChunk } from "../../../core/client/consumer.ts";
import {
  createGroupConsumer,
  type GroupConsumer,
} from "../../../core/client/group_consumer.ts";
import { type Host, HostError } from "../../../core/platform/host/host.ts";
import type { HistoryWriter } from "../../../core/testing/history/history.ts";
import { pause } from "../../../core/testing/wait_until.ts";
import { KafkaError } from "../../../core/platform/wire/kafka/errors.ts";

interface RecordedMemberOptions {
  readonly host: Host;
  readonly config: { readonly [key: string]: string };
  readonly topic: string;
  readonly group: string;
  readonly history: HistoryWriter;
}

const POLL_MS = 200;
const REST_MS = 200;

/** Reads and commits until the run is over. */
export async function readAsMember(
  options: RecordedMemberOptions,
  isOver: () => boolean,
): Promise<void> {
  const { host, config, topic, group, history } = options;
  const consumer = createGroupConsumer(host, {
    ...config,
    "group.id": group,
    "enable.auto.commit": "false",
    "auto.offset.reset": "earliest",
    "isolation.level": "read_committed",
  });
  // A new session begins when the assignment changes.
  let session = 0;
  const isOther = () => void session++;
  consumer.subscribe([topic], { onAssigned: isOther, onRevoked: isOther });
  while (!isOver()) {
    try {
      const chunks = await consumer.poll(POLL_MS);
      for (const { partition, records } of chunks) {
        history.note({
          kind: "poll",
          topic,
          partition,
          isolation: "read_committed",
          session: String(session),
          group,
          offsets: records.map(({ offset }) => offset),
          values: records.map(({ value }) => decodeUtf8(value!)),
        });
      }
      if (chunks.length > 0) await commit(consumer, chunks, options);
    } catch (error) {
      // It may have been removed from the group, so it rejoins.
      if (!(error instanceof HostError || error instanceof KafkaError)) {
        throw error;
      }
      await pause(REST_MS);
    }
  }
  await consumer.close();
}

async function commit(
  consumer: GroupConsumer,
  chunks: readonly RecordChunk[],
  { topic, group, history }: RecordedMemberOptions,
): Promise<void> {
  const ends = new Map<number, number>();
  for (const { partition, records } of chunks) {
    ends.set(partition, records.at(-1)!.offset + 1);
  }
  const offsets = Array.from(
    ends,
    ([partition, offset]) => ({ topic, partition, offset }),
  );
  const ids = offsets.map((each) =>
    history.begin({ kind: "commit", ...each, group, transaction: null })
  );
  // If this fails, the outcome is unknown: the commit may have been applied, or may still
  // be.
  await consumer.commitSync(offsets);
  for (const id of ids) history.end(id, "ok");
}
