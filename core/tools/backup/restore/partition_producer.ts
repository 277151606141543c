// An idempotent producer of prepared batches to one partition. It checks the offset that
// every batch gets.

import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError } from "../../cli/usage_error.ts";
import type { Admin } from "../../../client/admin.ts";
import { errorOfCode } from "../../../client/client_error.ts";
import { leaderOf } from "../../../client/leader_calls.ts";
import type { TopicPartition } from "../../../client/metadata.ts";
import type { ProducerEpoch } from "../../../client/transactions/transaction_calls.ts";
import type { Pack } from "../../../client/batches/repack.ts";
import { batchRecordCount } from "../../../platform/record/batch_header.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../../platform/wire/kafka/messages/init_producer_id.ts";
import { type Job, retrying } from "../errors.ts";
import { refresh } from "../../../client/topic_lookups.ts";
import {
  OutgoingBatch,
  sendParcels,
  stampBatch,
} from "../../../client/batches/produce_batches.ts";

const INIT_PRODUCER_ID = exchange(
  initProducerIdRequest,
  initProducerIdResponse,
);

/** A leader recognizes a producer's last five batches when they are sent again. */
const BATCHES_IN_FLIGHT = 5;
const SEQUENCE_COUNT = 2 ** 31;

export class PartitionProducer {
  #sentCount = 0;

  private constructor(
    private readonly job: Job,
    private readonly admin: Admin,
    private readonly place: TopicPartition,
    private readonly producer: ProducerEpoch,
    private readonly firstOffset: number,
  ) {}

  /** @param firstOffset The partition's log end offset. */
  static open(
    job: Job,
    admin: Admin,
    place: TopicPartition,
    firstOffset: number,
  ): Promise<PartitionProducer> {
    const { cluster } = admin;
    return retrying(job, async () => {
      const response = await cluster.callAny(INIT_PRODUCER_ID, {
        transactionalId: null,
        transactionTimeoutMs: -1,
      }, { deadlineMs: cluster.deadline() });
      const error = errorOfCode(response.errorCode);
      if (error !== null) throw error;
      return new PartitionProducer(job, admin, place, response, firstOffset);
    });
  }

  async send(packs: readonly Pack[]): Promise<void> {
    for (let at = 0; at < packs.length;) {
      // A leader that does not know the producer yet accepts any sequence number.
      const size = this.#sentCount === 0 ? 1 : BATCHES_IN_FLIGHT;
      const window = packs.slice(at, at += size).map(({ batch }) => {
        const offset = this.firstOffset + this.#sentCount;
        stampBatch(
          batch,
          this.producer,
          this.#sentCount % SEQUENCE_COUNT,
          false,
        );
        this.#sentCount += batchRecordCount(batch);
        return { batch, offset };
      });
      let isRetry = false;
      await retrying(this.job, async () => {
        if (isRetry) await refresh(this.admin, [this.place.topic]);
        isRetry = true;
        await this.#sendWindow(window);
      });
    }
  }

  async #sendWindow(window: readonly { batch: Uint8Array; offset: number }[]) {
    const { place, admin: { cluster } } = this;
    const leader = leaderOf(cluster, place);
    if (typeof leader !== "number") throw leader;
    const connection = await cluster.connectionTo(leader, {
      deadlineMs: cluster.deadline(),
    });
    const options = { timeoutMs: cluster.settings.apiTimeoutMs };
    const responses = await Promise.all(
      window.map(({ batch }) =>
        sendParcels(connection, [new OutgoingBatch(place, batch)], options)
      ),
    );
    for (const [index, [response]] of responses.entries()) {
      const error = errorOfCode(response.errorCode, response.errorMessage);
      if (error !== null) {
        throw new KafkaError(
          error.errorName,
          `cannot write to ${place.topic}-${place.partition}: ` +
            withAdvice(error, window[index].batch),
        );
      }
      if (response.value !== window[index].offset) throw foreignRecords(place);
    }
  }
}

/** A topic can hold records that its present settings would reject. */
function withAdvice(
  { errorName, message }: KafkaError,
  batch: Uint8Array,
): string {
  // A missing key has no error code of its own, so only the text identifies it.
  const setting = errorName === "MESSAGE_TOO_LARGE"
    ? `max.message.bytes=${batch.length} or more`
    : /compacted topic/i.test(message)
    ? "cleanup.policy=delete"
    : null;
  if (setting === null) return message;
  return `${message.replace(/\.$/, "")}; restore this topic alone with ` +
    `--config ${setting}, and the others with --exclude`;
}

export function foreignRecords(
  { topic, partition }: TopicPartition,
): ExitError {
  return new ExitError(
    ExitCode.FAILED,
    `${topic}-${partition} has gained or lost records during the restore: ` +
      "stop its producers, delete the topic, and run the restore again",
  );
}
