// One process that runs a loop of the manual, and the jobs that its handler works on.

import { isCoordinatorFailure } from "../../../client/coordinator_calls.ts";
import {
  createGroupConsumer,
  type GroupConsumer,
} from "../../../client/group_consumer.ts";
import {
  createShareConsumer,
  type ShareRecord,
} from "../../../client/share/share_consumer.ts";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import {
  type ClientHost,
  type Clock,
  sleep,
} from "../../../platform/host/host.ts";
import type { BrokerWorld } from "../../fixtures/broker_world.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import type { SimRandom } from "../../sim/random.ts";
import { check } from "../scenario.ts";

export const TOPIC = "jobs";
const DELIVERY_LIMIT = 5;
/** Longer than a lock, and than `max.poll.interval.ms`. */
const [SLOW_MS, HANG_MS] = [40_000, 400_000];

/** `poll` is a group consumer that calls `poll`; the others use `for await`. */
export type LoopKind = "classic" | "KIP-848" | "poll" | "queue";

interface Job {
  readonly id: number;
  /** Only its first attempt takes this long. */
  readonly firstMs: number;
  readonly failureCount: number;
  seenCount: number;
  deliveryCount: number;
  /** Kills since its handler last started. Each can use up one unseen attempt. */
  laterKillCount: number;
  /** As a warning names the record. */
  place: string;
  /** Stays true if its process is killed in the handler. */
  isRunning: boolean;
  isHandled: boolean;
}

class HandlerError extends Error {}

export class Jobs {
  readonly all: readonly Job[];
  readonly warnings: string[] = [];
  isTargetDown = false;
  readonly #random: SimRandom;

  constructor(random: SimRandom, count: number, kind: LoopKind) {
    this.#random = random;
    const usualMs = random.pick([0, 5, 300]);
    const [slow, hanging, poison] = [1, 0.3, kind === "queue" ? 1 : 0].map((
      chance,
    ) => random.chance(chance) ? random.below(count) : -1);
    this.all = Array.from({ length: count }, (_, id) => ({
      id,
      firstMs: id === hanging ? HANG_MS : id === slow ? SLOW_MS : usualMs,
      failureCount: id === poison ? Infinity : random.chance(0.1) ? 1 : 0,
      seenCount: 0,
      deliveryCount: 0,
      laterKillCount: 0,
      place: "",
      isRunning: false,
      isHandled: false,
    }));
  }

  /** The handler. It fails by throwing or by returning false. */
  async handle(
    clock: Clock,
    record:
      & Pick<ShareRecord, "value" | "partition" | "offset">
      & Partial<ShareRecord>,
  ): Promise<boolean> {
    const job = this.all[Number(decodeUtf8(record.value!))];
    job.deliveryCount = record.deliveryCount ?? 0;
    job.laterKillCount = 0;
    job.place = `${TOPIC}:${record.partition} offset ${record.offset},`;
    const attempt = ++job.seenCount;
    const durationMs = attempt === 1 ? job.firstMs : 1;
    job.isRunning = true;
    if (durationMs > 0) await sleep(clock, durationMs);
    job.isRunning = false;
    if (!this.isTargetDown && attempt > job.failureCount) {
      return job.isHandled = true;
    }
    if (record.deliveryCount !== undefined && this.#random.chance(0.5)) {
      return false;
    }
    throw new HandlerError();
  }

  countKill(): void {
    for (const job of this.all) job.laterKillCount++;
  }

  /** A kill can use up attempts of unseen records, and can precede a warning. */
  checkQueue(hasKills: boolean): void {
    for (const { id, seenCount, deliveryCount, place, ...job } of this.all) {
      check(
        hasKills || deliveryCount === seenCount,
        `Record ${id} was seen ${seenCount} times, but has delivery count ${deliveryCount}`,
      );
      if (job.isHandled) continue;
      const unseenCount = DELIVERY_LIMIT - deliveryCount;
      check(
        unseenCount === 0
          ? job.failureCount === Infinity || (hasKills && job.isRunning)
          : unseenCount > 0 && unseenCount <= job.laterKillCount,
        `Record ${id} fails ${job.failureCount} times, but was discarded after delivery ${deliveryCount} and ${job.laterKillCount} later kills`,
      );
      check(
        hasKills ||
          this.warnings.some((line) =>
            line.startsWith(place) && line.includes("discarded")
          ),
        `Record ${id} was discarded without a warning`,
      );
    }
  }
}

export class Program {
  readonly #machine: SimHost;
  readonly #close: () => Promise<void>;
  #isStopping = false;
  #failure: unknown = null;

  constructor(
    world: BrokerWorld,
    name: string,
    kind: LoopKind,
    jobs: Jobs,
    logger: (line: string) => void,
  ) {
    const { loop, net, host: { random } } = world.zk;
    this.#machine = simHost(Math.floor(random() * 1e9), { name, loop, net });
    const host: ClientHost = {
      ...this.#machine.host,
      warn: (line) => {
        jobs.warnings.push(line);
        logger(`${name}: ${line}`);
      },
    };
    const config = { "bootstrap.servers": world.bootstrap, "group.id": kind };
    if (kind === "queue") {
      const consumer = createShareConsumer(host, config);
      this.#close = () => consumer.close();
      consumer.subscribe([TOPIC]);
      void this.#repeat(async () => {
        for await (const record of consumer) {
          if (!await jobs.handle(host.clock, record)) {
            consumer.acknowledge(record, "release");
          }
        }
      });
      return;
    }
    if (kind === "poll") {
      let consumer: GroupConsumer;
      this.#close = () => consumer.close();
      void this.#repeat(async () => {
        consumer = createGroupConsumer(host, config);
        consumer.subscribe(TOPIC);
        try {
          for (;;) {
            for (const { partition, records } of await consumer.poll(1000)) {
              for (const record of records) {
                await jobs.handle(host.clock, { ...record, partition });
              }
            }
          }
        } finally {
          await consumer.close();
        }
      }, isCoordinatorFailure);
      return;
    }
    const consumer = createGroupConsumer(host, {
      ...config,
      "group.protocol": kind === "KIP-848" ? "consumer" : "classic",
    });
    this.#close = () => consumer.close();
    consumer.subscribe(TOPIC);
    void this.#repeat(async () => {
      for await (const record of consumer) {
        await jobs.handle(host.clock, record);
      }
    });
  }

  /** As a signal handler that closes the consumer and then exits. */
  async signal(): Promise<void> {
    this.checkAlive();
    this.#isStopping = true;
    await this.#close();
    this.kill();
  }

  kill(): void {
    this.checkAlive();
    this.#isStopping = true;
    this.#machine.crash("kill");
  }

  checkAlive(): void {
    check(this.#failure === null, `A loop has ended with ${this.#failure}`);
  }

  /** Enters the loop again after the handler has thrown, or after an expected error. */
  async #repeat(
    loop: () => Promise<void>,
    isExpected: (error: unknown) => boolean = () => false,
  ): Promise<void> {
    while (!this.#isStopping) {
      try {
        await loop();
      } catch (error) {
        if (this.#isStopping) return;
        if (!(error instanceof HandlerError) && !isExpected(error)) {
          return void (this.#failure = error);
        }
        await sleep(this.#machine.host.clock, 500);
      }
    }
  }
}
