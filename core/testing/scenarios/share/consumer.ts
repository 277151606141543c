// A share consumer for the simulation. It accepts, releases, rejects and forgets records
// at random, stays with a broker for as long as that responds, and often dies.

import { type Host, HostError, sleep } from "../../../platform/host/host.ts";
import { AcknowledgeType } from "../../../coordinators/share/acknowledgements.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { TestClient } from "../../fixtures/broker_fixture.ts";
import {
  ack,
  acquiredIn,
  TestShareMember,
} from "../../fixtures/share_fixture.ts";
import type { SimRandom } from "../../sim/random.ts";
import { PORT } from "../cluster/broker.ts";
import type { Delivery, Outcome, ShareLedger } from "./ledger.ts";

export const GROUP = "jobs-workers";
export const TOPIC = "jobs";

export interface ConsumerStage {
  readonly host: Host;
  readonly random: SimRandom;
  readonly ledger: ShareLedger;
  /** The simulation time. */
  readonly nowMs: () => number;
  /** The machine that some broker considers the group coordinator, or a leader. */
  readonly coordinator: () => string | null;
  readonly leader: (topicId: string, partition: number) => string | null;
  /** Whether a machine still acts as a partition's leader, although another one has been elected. */
  readonly isStaleLeader: (machine: string, partition: number) => boolean;
  readonly isOver: () => boolean;
}

const TIMEOUT_MS = 4000;
/** Every record with such an offset is poison: it is never accepted. */
const POISON_EVERY = 17;

class Disconnected extends Error {}

export class SimShareConsumer {
  readonly #stage: ConsumerStage;
  readonly #memberId: string;
  #sessionCount = 0;

  constructor(stage: ConsumerStage, memberId: string) {
    this.#stage = stage;
    this.#memberId = memberId;
  }

  async run(): Promise<void> {
    const { host, random, isOver, coordinator, leader } = this.#stage;
    while (!isOver()) {
      const joined = await this.#connected(
        coordinator(),
        (client) =>
          this.#timed(
            new TestShareMember(client, GROUP, this.#memberId, "").heartbeat([
              TOPIC,
            ]),
          ),
      );
      const [topic] = joined?.assignment?.topicPartitions ?? [];
      if (topic !== undefined) {
        const partition = random.pick(topic.partitions);
        const machine = leader(topic.topicId, partition);
        await this.#connected(machine, (client) => {
          const memberId = `${this.#memberId}.${this.#sessionCount++}`;
          return this.#consume(
            machine!,
            new TestShareMember(
              client,
              GROUP,
              memberId,
              topic.topicId,
              partition,
            ),
          );
        });
      }
      await sleep(host.clock, random.between(10, 200));
    }
  }

  /** One share session. */
  async #consume(machine: string, member: TestShareMember): Promise<void> {
    const { host, random, ledger, nowMs, isOver } = this.#stage;
    let held: Delivery[] = [];
    while (!isOver() && !random.chance(0.04)) {
      const sentMs = nowMs();
      const isStale = this.#stage.isStaleLeader(machine, member.partition);
      const sent = held.filter(() => !random.chance(0.03)).map((each) => ({
        ...each,
        sentMs,
        type: this.#typeFor(each),
      }));
      const batches = sent.map(({ offset, type }) => ack(offset, offset, type));
      const isLast = sent.length > 0 && random.chance(0.05);
      let errorCode: number = ErrorCode.REQUEST_TIMED_OUT;
      held = [];
      try {
        if (isLast || (sent.length > 0 && random.chance(0.3))) {
          errorCode = await this.#timed(
            member.acknowledge(
              batches,
              isLast ? { shareSessionEpoch: -1 } : {},
            ),
          );
          if (isLast) return;
          continue;
        }
        const limits = {
          maxWaitMs: 200,
          maxRecords: 1 + random.below(8),
          shareAcquireMode: random.below(2),
        };
        const { response, partition } = await this.#timed(
          member.fetch(batches, limits),
        );
        errorCode = response.errorCode || partition.acknowledgeErrorCode;
        if (
          response.errorCode !== ErrorCode.NONE ||
          partition.errorCode !== ErrorCode.NONE
        ) return;
        held = acquiredIn(partition).map((each) => ({
          ...each,
          id: `${member.topicId}:${member.partition}:${each.offset}`,
        }));
        for (const each of held) {
          ledger.delivered(each, sentMs, nowMs(), isStale);
        }
      } finally {
        for (const each of sent) {
          ledger.acknowledged(each, outcomeOf(errorCode), nowMs());
        }
      }
      await sleep(
        host.clock,
        random.chance(0.02) ? 1500 : random.between(0, 40),
      );
    }
  }

  #typeFor({ offset }: Delivery): number {
    const { random } = this.#stage;
    if (offset % POISON_EVERY === 0 || random.chance(0.1)) {
      return AcknowledgeType.RELEASE;
    }
    return random.chance(0.05)
      ? AcknowledgeType.REJECT
      : AcknowledgeType.ACCEPT;
  }

  /** Runs work on a new connection; `null` if that fails. */
  async #connected<T>(
    machine: string | null,
    work: (client: TestClient) => Promise<T>,
  ): Promise<T | null> {
    if (machine === null) return null;
    let client: TestClient | null = null;
    try {
      client = new TestClient(
        await this.#timed(
          this.#stage.host.net.connect({ host: machine, port: PORT }),
        ),
      );
      return await work(client);
    } catch (error) {
      if (
        error instanceof Disconnected || error instanceof HostError ||
        /has closed/.test(String(error))
      ) return null;
      throw error;
    } finally {
      client?.io.close();
    }
  }

  #timed<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = this.#stage.host.clock.after(
        TIMEOUT_MS,
        () => reject(new Disconnected()),
      );
      work.then(resolve, reject).finally(cancel);
    });
  }
}

function outcomeOf(errorCode: number): Outcome {
  if (errorCode === ErrorCode.NONE) return "confirmed";
  return errorCode === ErrorCode.INVALID_RECORD_STATE ? "rejected" : "unknown";
}
