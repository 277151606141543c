// Verifies that the transaction coordinator knows about each partition before the
// transaction's first record is appended to it. Otherwise the transaction would hang
// there.
//
//   newer clients   the partition's leader adds it to the transaction
//   older clients   they have added it themselves; the leader verifies that
//
// Only the first append needs it: from then on the partition itself knows that the
// transaction is open.
//
// Source: KIP-890.

import { sleep } from "../../../platform/host/host.ts";
import type { VerificationGuard } from "../../../log/producers/verifications.ts";
import type { TopicPartition } from "../../../coordinators/transactions/marker_writer.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { BrokerView } from "../../api/broker.ts";
import { BUSY_BACKOFF_MS } from "../../../platform/base/backoff.ts";

type Uses = "partitions" | "remoteCoordinators" | "transactions";

/** What a request is about to append to a partition. */
interface PartitionToVerify extends TopicPartition {
  /** Sequence number of the first record. */
  readonly baseSequence: number;
}

interface TransactionToVerify {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Whether the client leaves it to the leaders to add partitions, and so each of its transactions has an epoch of its own. */
  readonly addsPartitions: boolean;
  readonly partitions: readonly PartitionToVerify[];
}

/** The verification guard for an append, or the error that prevents it. */
export type Verdict =
  | {
    readonly kind: "verified";
    /** In the form that `PartitionLog.append` accepts. */
    readonly guard: VerificationGuard | null | undefined;
  }
  | {
    readonly kind: "refused";
    /** From the coordinator, or from the partition. */
    readonly error: unknown;
  };

/** The number and the interval of the retries while the previous transaction is ending. */
const RETRIES_MAX = 5;

/** Errors after which the same append may be retried, and keeps its place in the order. */
const RETRIABLE: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);

/**
 * One verdict for each partition, in order; synchronous if the coordinator's response
 * is.
 */
export function verifyTransaction(
  broker: BrokerView<Uses>,
  request: TransactionToVerify,
): readonly Verdict[] | Promise<readonly Verdict[]> {
  const { partitions, addsPartitions } = request;
  if (
    !addsPartitions &&
    !broker.config["transaction.partition.verification.enable"]
  ) {
    return partitions.map(() => ({ kind: "verified", guard: undefined }));
  }
  const verdicts = verifyOnce(broker, request);
  // A client that added the partitions has already waited for the previous transaction to
  // end.
  const mayWait = addsPartitions &&
    (verdicts instanceof Promise || verdicts.some(isEarly));
  return mayWait ? verifyPatiently(broker, request, verdicts) : verdicts;
}

/**
 * The previous transaction may still be ending. Its marker invalidates guards, even if
 * the request reaches the coordinator after it; verification is then retried.
 */
async function verifyPatiently(
  broker: BrokerView<Uses>,
  request: TransactionToVerify,
  first: readonly Verdict[] | Promise<readonly Verdict[]>,
): Promise<readonly Verdict[]> {
  let verdicts = await first;
  const isVoid = (verdict: Verdict, index: number) =>
    isAsked(verdict) &&
    logOf(broker, request.partitions[index])
        ?.producers.isVerificationCurrent(verdict.guard) === false;
  for (let i = 0; i < RETRIES_MAX; i++) {
    if (verdicts.some(isEarly)) await sleep(broker.host.clock, BUSY_BACKOFF_MS);
    else if (!verdicts.some(isVoid)) break;
    verdicts = await verifyOnce(broker, request);
  }
  return verdicts;
}

function verifyOnce(
  broker: BrokerView<Uses>,
  request: TransactionToVerify,
): readonly Verdict[] | Promise<readonly Verdict[]> {
  const { partitions, addsPartitions } = request;
  const verdicts = partitions.map((each) => begin(broker, request, each));
  const asked = partitions.filter((_, i) => isAsked(verdicts[i]));
  if (asked.length === 0) return verdicts;
  const responses = addsPartitions
    ? add(broker, request, asked)
    : verify(broker, request, asked);
  const combine = (rejections: readonly unknown[]) => {
    let next = 0;
    return verdicts.map((verdict, i) => {
      if (!isAsked(verdict)) return verdict;
      const error = rejections[next++];
      if (error === null) return verdict;
      if (!isRetriable(error)) {
        cancel(broker, partitions[i], verdict.guard, {
          producerEpoch: request.producerEpoch,
          isMissing: isMissing(error),
        });
      }
      return { kind: "refused", error } as const;
    });
  };
  return responses instanceof Promise
    ? responses.then(combine)
    : combine(responses);
}

/** Whether the transaction is open in the partition, or else the guard that an append must present. */
function begin(
  broker: BrokerView<Uses>,
  { producerId, producerEpoch, addsPartitions }: TransactionToVerify,
  { topic, partition, baseSequence }: PartitionToVerify,
): Verdict {
  try {
    const { producers } = broker.partitions.get(topic, partition).leaderLog(-1);
    const guard = producers.startVerification(
      { producerId, producerEpoch, baseSequence, hasOwnEpoch: addsPartitions },
      broker.host.clock.wallMs(),
    );
    return { kind: "verified", guard };
  } catch (error) {
    return { kind: "refused", error };
  }
}

function isAsked(
  verdict: Verdict,
): verdict is { kind: "verified"; guard: VerificationGuard } {
  return verdict.kind === "verified" && verdict.guard != null;
}

function logOf(
  { partitions }: BrokerView<Uses>,
  { topic, partition }: TopicPartition,
) {
  return partitions.find(topic, partition)?.log;
}

function cancel(
  broker: BrokerView<Uses>,
  partition: TopicPartition,
  guard: VerificationGuard,
  rejected: { readonly producerEpoch: number; readonly isMissing: boolean },
): void {
  logOf(broker, partition)?.producers.cancelVerification(guard, rejected);
}

/** Why each partition is rejected; `null` if it is not. */
type Rejections = readonly unknown[];

/** Verifies that the partitions are part of the transaction. */
function verify(
  broker: BrokerView<Uses>,
  { transactionalId, producerId, producerEpoch }: TransactionToVerify,
  partitions: readonly TopicPartition[],
): Rejections | Promise<Rejections> {
  const { remoteCoordinators } = broker;
  const coordinator = remoteCoordinators.brokerOf(transactionalId);
  if (coordinator !== null) {
    return remoteCoordinators.ask(coordinator, {
      transactionalId,
      producerId,
      producerEpoch,
      partitions,
      verifyOnly: true,
    });
  }
  try {
    return broker.transactions.verifyPartitions({
      transactionalId,
      producerId,
      producerEpoch,
      partitions,
    }).map((code) => code === ErrorCode.NONE ? null : KafkaError.ofCode(code));
  } catch (error) {
    return partitions.map(() => error);
  }
}

/** Adds the partitions to the transaction, all or none. */
function add(
  broker: BrokerView<Uses>,
  { transactionalId, producerId, producerEpoch }: TransactionToVerify,
  partitions: readonly TopicPartition[],
): Rejections | Promise<Rejections> {
  const { remoteCoordinators } = broker;
  const coordinator = remoteCoordinators.brokerOf(transactionalId);
  const producer = { transactionalId, producerId, producerEpoch };
  if (coordinator !== null) {
    return remoteCoordinators.ask(coordinator, {
      ...producer,
      partitions,
      verifyOnly: false,
    });
  }
  const each = (rejection: unknown) => partitions.map(() => rejection);
  try {
    const added = broker.transactions.addPartitions({
      ...producer,
      partitions,
      clientVersion: 2,
    });
    return added instanceof Promise
      ? added.then(() => each(null), each)
      : each(null);
  } catch (error) {
    return each(error);
  }
}

function isEarly(verdict: Verdict): boolean {
  return verdict.kind === "refused" && verdict.error instanceof KafkaError &&
    verdict.error.code === ErrorCode.CONCURRENT_TRANSACTIONS;
}

function isMissing(error: unknown): boolean {
  return error instanceof KafkaError &&
    error.code === ErrorCode.TRANSACTION_ABORTABLE;
}

function isRetriable(error: unknown): boolean {
  return error instanceof KafkaError && RETRIABLE.has(error.code);
}
