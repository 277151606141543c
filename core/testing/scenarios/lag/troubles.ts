// The ways in which a consumer falls behind, with the diagnosis that each must get. A trouble's
// topic, group and client id have the same name, which ends in the trouble's. `application.ts`
// has the consumers for the simulator. `scenarios.ts` has the scenarios of real clients.

import type { ConfigTexts } from "../../../client/client_settings.ts";
import { createProducer } from "../../../client/producer.ts";
import type { DiagnosisKind } from "../../../coordinators/groups/progress/findings.ts";
import { type Host, sleep } from "../../../platform/host/host.ts";

interface Trouble {
  readonly kind: DiagnosisKind;
  readonly summary: RegExp;
  /** The partitions, of two, that get ten records per second. Both begin with `FIRST_RECORDS`. */
  readonly written: readonly number[];
}

export const FIRST_RECORDS = 20;
const BOTH = [0, 1];

export const TROUBLES = {
  healthy: { kind: "keeping-up", summary: /is keeping up/, written: BOTH },
  // It takes 200 ms for a record, and commits each.
  slow: {
    kind: "too-slow",
    summary: /it commits [\d.]+ records\/s, and they write [\d.]+ records\/s/,
    written: BOTH,
  },
  hot: {
    kind: "hot-partition",
    summary: /hot:1 is a hot partition: it gets 100%/,
    written: [1],
  },
  // It commits offset 5 of partition 0, and seeks back to it again and again.
  poison: { kind: "stuck", summary: /offset 5 of \S*poison:0/, written: [] },
  // It commits once, and then only sends heartbeats.
  hung: {
    kind: "not-fetching",
    summary: /has committed nothing new .* it has not fetched for/,
    written: BOTH,
  },
  uncommitted: {
    kind: "not-committing",
    summary: /it has fetched up to offset \d+/,
    written: BOTH,
  },
  // It commits every 25 s.
  rare: { kind: "commits-rarely", summary: /had caught up/, written: BOTH },
  // Every other commit is 10 offsets too low.
  backward: {
    kind: "commits-backward",
    summary: /committed backward in \S+, from offset \d+ to \d+/,
    written: BOTH,
  },
  short: {
    kind: "commits-one-short",
    summary: /short:\d and 1 more partition; it is one record before/,
    written: [],
  },
  // It assigns itself partition 0.
  assigned: {
    kind: "unread-partition",
    summary: /offsets? in \S*assigned:1 .*commits without joining/,
    written: BOTH,
  },
  latest: {
    kind: "started-at-end",
    summary: /started at offset 20 of \S+, after 20 older records/,
    written: [],
  },
  // It reads committed records, and a transaction stays open in partition 0.
  transaction: {
    kind: "open-transaction",
    summary: /the read_committed consumer at offset 20 of \S*transaction:0/,
    written: BOTH,
  },
  throttled: { kind: "throttled", summary: /by a quota/, written: BOTH },
  // A member hangs, and a second one joins.
  rebalance: { kind: "rebalancing", summary: /is rebalancing/, written: BOTH },
} as const satisfies Record<string, Trouble>;

export type TroubleName = keyof typeof TROUBLES;

export function troubleOf(name: string): TroubleName {
  return name.slice(name.lastIndexOf("-") + 1) as TroubleName;
}

/**
 * Creates the topics and quotas, and keeps writing.
 *
 * @param kq Runs a command that must succeed.
 * @returns A function that stops the writing.
 */
export async function startProducers(
  host: Host,
  config: Readonly<Record<string, string>> & ConfigTexts,
  kq: (line: string) => Promise<unknown>,
  names: readonly string[],
): Promise<() => Promise<void>> {
  await kq(`topic create ${names.join(" ")} --partitions 2`);
  const producers = [createProducer(host, config)];
  const value = new Uint8Array(200);
  const write = (topic: string, partition: number): Promise<unknown> =>
    producers[0].send({ topic, partition, value });
  for (const topic of names) {
    await Promise.all(
      BOTH.flatMap((partition) =>
        Array.from({ length: FIRST_RECORDS }, () => write(topic, partition))
      ),
    );
    if (troubleOf(topic) === "throttled") {
      await kq(`quota set --client ${topic} consume=1000`);
    } else if (troubleOf(topic) === "transaction") {
      const producer = createProducer(host, {
        ...config,
        "transactional.id": topic,
        "transaction.timeout.ms": "900000",
      });
      producers.push(producer);
      await producer.initTransactions();
      producer.beginTransaction();
      await producer.send({ topic, partition: 0, value });
    }
  }
  let isStopped = false;
  const writing = (async () => {
    while (!isStopped) {
      await Promise.all([
        sleep(host.clock, 1000),
        ...names.flatMap((topic) =>
          TROUBLES[troubleOf(topic)].written.flatMap((partition) =>
            Array.from({ length: 10 }, () => write(topic, partition))
          )
        ),
      ]);
    }
  })();
  return async () => {
    isStopped = true;
    await writing;
    await Promise.all(producers.map((producer) => producer.close()));
  };
}
