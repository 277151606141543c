// An idempotent producer that writes numbered values to all partitions of a topic,
// several sends at a time, and records all results in a history.

import { createProducer } from "../../../core/client/producer.ts";
import type { Host } from "../../../core/platform/host/host.ts";
import type { HistoryWriter } from "../../../core/testing/history/history.ts";
import { pause } from "../../../core/testing/wait_until.ts";

interface RecordedWriterOptions {
  readonly host: Host;
  readonly config: { readonly [key: string]: string };
  readonly topic: string;
  readonly partitionCount: number;
  readonly history: HistoryWriter;
  /** The prefix of its values. */
  readonly name: string;
  /** Notified of each send that is acknowledged. */
  readonly onAcknowledged: (partition: number) => void;
}

/** Values in one send. */
const VALUE_COUNT = 10;
const INTERVAL_MS = 40;
/** The maximum number of in-flight sends per partition. */
const OPEN_MAX = 8;

/** Writes until the run is over, through any broker fault. */
export async function writeRecorded(
  options: RecordedWriterOptions,
  isOver: () => boolean,
): Promise<void> {
  const { host, config, topic, partitionCount, history, name } = options;
  const producer = createProducer(host, {
    "acks": "all",
    "enable.idempotence": "true",
    "linger.ms": "2",
    "delivery.timeout.ms": "600000",
    "max.block.ms": "600000",
    ...config,
  });
  let next = 0;
  const send = async (partition: number): Promise<void> => {
    const values = Array.from(
      { length: VALUE_COUNT },
      () => `${name}:${next++}`,
    );
    const place = { topic, partition };
    const id = history.begin({
      kind: "send",
      ...place,
      transaction: null,
      values,
      offsets: [],
    });
    const sent = await Promise.all(
      values.map((value) => producer.send({ ...place, value })),
    );
    history.end(id, "ok", { offsets: sent.map(({ offset }) => offset) });
    options.onAcknowledged(partition);
  };
  const write = async (partition: number): Promise<void> => {
    const open = new Set<Promise<void>>();
    while (!isOver()) {
      const sending = send(partition);
      open.add(sending);
      void sending.then(() => open.delete(sending), () => {});
      await pause(INTERVAL_MS);
      if (open.size >= OPEN_MAX) await Promise.race(open);
    }
    await Promise.all(open);
  };
  await Promise.all(
    Array.from({ length: partitionCount }, (_, index) => write(index)),
  );
  await producer.close();
}
