// Shared code of the commands that inspect transactions.

import type {
  Admin,
  ProducerDescription,
  TransactionDescription,
} from "../../client/admin.ts";
import type { PartitionResult } from "../../client/leader_calls.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { requireVisible } from "../access/visibility.ts";
import { describeProducers } from "../../client/admin/transactions.ts";

/** The states of a transaction that has started and not ended. */
export const OPEN_STATES: ReadonlySet<string> = new Set([
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "PrepareEpochFence",
]);

/** An open transaction of a producer, as a partition sees it. */
export interface OpenTransaction extends TopicPartition {
  readonly producer: ProducerDescription;
}

/** The number of partitions requested at once. */
const BATCH_COUNT = 500;

/**
 * The producers of any number of partitions.
 *
 * @param options `openOnly`: those without an open transaction may be left out.
 */
export async function producersOf(
  { cluster }: Admin,
  partitions: readonly TopicPartition[],
  brokerId: number | undefined,
  { openOnly = false }: { readonly openOnly?: boolean } = {},
): Promise<PartitionResult<readonly ProducerDescription[]>[]> {
  const results: PartitionResult<readonly ProducerDescription[]>[] = [];
  for (let start = 0; start < partitions.length; start += BATCH_COUNT) {
    const batch = partitions.slice(start, start + BATCH_COUNT);
    const options = { brokerId, openOnly, deadlineMs: cluster.deadline() };
    results.push(...await describeProducers(cluster, batch, options));
  }
  return results;
}

/** All transactions that are open in partitions. */
export function openTransactions(
  results: readonly PartitionResult<readonly ProducerDescription[]>[],
): OpenTransaction[] {
  return results.flatMap(({ topic, partition, value }) =>
    (value ?? [])
      .filter((producer) => producer.currentTransactionStartOffset >= 0)
      .map((producer) => ({ topic, partition, producer }))
  );
}

/** A transaction, and the transactional id under which its coordinator will end it. */
interface OwnedTransaction {
  readonly transaction: OpenTransaction;
  /** `null` if no coordinator knows of it, so that it is hanging. */
  readonly owner: TransactionDescription | null;
}

/**
 * Finds each transaction's owner: a transactional id with the same producer id, whose
 * coordinator still has to write a marker to the partition.
 */
export async function findOwners(
  admin: Admin,
  transactions: readonly OpenTransaction[],
): Promise<OwnedTransaction[]> {
  if (transactions.length === 0) return [];
  // A transaction whose id is not listed would look as if it were hanging.
  await requireVisible(admin, "transactional ids");
  const producerIds = new Set(
    transactions.map(({ producer }) => producer.producerId),
  );
  const listed = await admin.listTransactions({
    producerIds: [...producerIds],
  });
  const ids = new Map(
    listed.map((row) => [row.producerId, row.transactionalId]),
  );
  const asked = [...new Set(ids.values())];
  const described = await admin.describeTransactions(asked);
  const owners = new Map<string, TransactionDescription>();
  for (const { transactionalId, error, value } of described) {
    if (value !== null) owners.set(transactionalId, value);
    else if (!isMissing(error)) throw error;
  }
  return transactions.map((transaction) => {
    const id = ids.get(transaction.producer.producerId);
    const owner = id === undefined ? undefined : owners.get(id);
    const key = partitionKey(transaction);
    const isAwaited = owner?.partitions.some((place) =>
      partitionKey(place) === key
    );
    return { transaction, owner: isAwaited ? owner! : null };
  });
}

function isMissing(error: Error | null): boolean {
  return error instanceof KafkaError &&
    error.errorName === "TRANSACTIONAL_ID_NOT_FOUND";
}
