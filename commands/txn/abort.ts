// kq txn abort

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin, TransactionDescription } from "../../core/client/admin.ts";
import { isUnsupported } from "../../core/client/client_error.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  findOwners,
  type OpenTransaction,
  openTransactions,
  producersOf,
} from "../../core/tools/transactions/transactions.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";

const FLAGS = {
  "start-offset": {
    kind: "whole",
    min: 0,
    value: "OFFSET",
    doc: "First offset of the transaction in this partition",
  },
  "producer-id": {
    kind: "whole",
    min: 0,
    value: "N",
    doc: "The transaction's producer id, instead of --start-offset",
  },
  "producer-epoch": {
    kind: "whole",
    min: 0,
    max: 32_767,
    value: "N",
    doc: "With --coordinator-epoch: used as given, for brokers before 3.0",
  },
  "coordinator-epoch": {
    kind: "whole",
    min: -1,
    value: "N",
    doc: "The last coordinator epoch seen by the partition; -1 for none",
  },
  topic: {
    kind: "text",
    doc: "The topic; with --partition, same as TOPIC:PARTITION",
  },
  partition: { kind: "whole", short: "p", min: 0, doc: "The partition" },
  force: {
    kind: "switch",
    doc: "Abort even if a transaction coordinator still tracks it: its " +
      "producer fails, and other partitions may commit",
  },
  yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
  "dry-run": { kind: "switch", doc: "Show what would be aborted" },
  ...outputFlags,
  ...connectionFlags,
} as const;

/** The transaction to abort, as it is printed. */
interface Plan extends TopicPartition {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  /** `null` if the caller did not give it and it was not looked up. */
  readonly startOffset: number | null;
}

export default command({
  details: `
    Aborts a transaction in one partition, so that read_committed consumers can advance; they never
    see its records. Meant for transactions found by \`kq txn find-hanging\`: it fails if a
    transaction coordinator still tracks the transaction. Asks for confirmation on a terminal;
    otherwise needs --yes.`,
  args: [{
    name: "TOPIC:PARTITION",
    doc: "The partition, such as orders:0",
    optional: true,
  }],
  flags: FLAGS,
  permissions: {
    needs: "Alter Cluster, Read Topic",
    note: "without --force, also Describe on all transactional ids",
  },
  noUndo: "an aborted transaction cannot be committed",
  examples: [
    "kq txn abort orders:0 --start-offset 41 --yes",
    "kq txn abort orders:0 --producer-id 7 --producer-epoch 2 --coordinator-epoch 0",
  ],
  run: (context, { flags, args }) => {
    const place = placeOf(args, flags);
    checkIdentity(flags);
    return withAdmin(context, flags, async (admin) => {
      const { plan, owner } = await planAbort(admin, place, flags);
      const name = `${plan.topic}:${plan.partition}`;
      if (owner !== null && !flags.force) {
        throw new ExitError(
          ExitCode.REFUSED,
          `${name}: the transaction belongs to ${owner.transactionalId}, ` +
            `which is ${owner.state}; its coordinator will end it within ` +
            `${owner.timeoutMs / 1000} s of its start. Use --force to abort ` +
            "it here",
        );
      }
      let error: Error | null = null;
      if (flags["dry-run"]) await requireAlterCluster(admin);
      else {
        const question = `Abort the transaction of producer ` +
          `${plan.producerId} in ${name}?`;
        await requireConfirmation(context, flags.yes, question);
        error = await admin.abortTransaction(plan).then(
          () => null,
          (error) => error as Error,
        );
      }
      await printRows(context.out, flags.output, {
        columns: [
          { field: "topic" },
          { field: "partition" },
          { field: "producerId" },
          { field: "producerEpoch" },
          { field: "coordinatorEpoch" },
          { field: "startOffset" },
          { field: "transactionalId", wide: true },
          { field: "aborted" },
        ],
        nameField: "name",
        rows: [{
          name,
          ...plan,
          transactionalId: owner?.transactionalId ?? null,
          aborted: error === null && !flags["dry-run"],
          ...errorField(error),
        }],
      });
      return reportItems(context, [{ name, error }]);
    });
  },
});

function placeOf(
  [text]: readonly string[],
  flags: {
    readonly topic: string | undefined;
    readonly partition: number | undefined;
  },
): TopicPartition {
  if (text !== undefined && flags.topic !== undefined) {
    throw new UsageError("TOPIC:PARTITION and --topic are mutually exclusive");
  }
  const given = text ?? flags.topic;
  if (given === undefined) {
    throw new UsageError("TOPIC:PARTITION is missing, such as orders:0");
  }
  const { topic, partitions } = parseTopicSpec(given);
  const all = [
    ...(partitions ?? []),
    ...(flags.partition === undefined ? [] : [flags.partition]),
  ];
  if (all.length !== 1) {
    throw new UsageError(`expected one partition, such as ${topic}:0`);
  }
  return { topic, partition: all[0] };
}

interface IdentityFlags {
  readonly "start-offset": number | undefined;
  readonly "producer-id": number | undefined;
  readonly "producer-epoch": number | undefined;
  readonly "coordinator-epoch": number | undefined;
}

function checkIdentity(flags: IdentityFlags): void {
  const byOffset = flags["start-offset"] !== undefined;
  const byProducer = flags["producer-id"] !== undefined;
  if (byOffset === byProducer) {
    throw new UsageError(
      "specify the transaction: --start-offset or --producer-id",
    );
  }
  const hasEpoch = flags["producer-epoch"] !== undefined;
  if (hasEpoch !== (flags["coordinator-epoch"] !== undefined)) {
    throw new UsageError(
      "--producer-epoch and --coordinator-epoch must be used together",
    );
  }
  if (hasEpoch && byOffset) {
    throw new UsageError(
      "--start-offset takes no producer id or epochs: they are looked up",
    );
  }
}

async function planAbort(
  admin: Admin,
  place: TopicPartition,
  flags: IdentityFlags & { readonly force: boolean },
): Promise<{ plan: Plan; owner: TransactionDescription | null }> {
  const transaction = flags["producer-epoch"] === undefined
    ? await lookUp(admin, place, flags)
    : given(place, flags);
  if (flags["producer-epoch"] !== undefined && !flags.force) {
    await requireOpen(admin, place, flags);
  }
  const { producer } = transaction;
  const { currentTransactionStartOffset: startOffset } = producer;
  return {
    plan: {
      ...place,
      producerId: producer.producerId,
      producerEpoch: producer.producerEpoch,
      coordinatorEpoch: producer.coordinatorEpoch,
      startOffset: startOffset < 0 ? null : startOffset,
    },
    // With --force the owner is only shown, so the user need not be able to find it.
    owner: await ownerOf(admin, transaction).catch((error) => {
      if (flags.force && error instanceof ExitError) return null;
      throw error;
    }),
  };
}

/** The selected open transaction, as the partition's leader describes it. */
async function lookUp(
  admin: Admin,
  place: TopicPartition,
  flags: IdentityFlags,
): Promise<OpenTransaction> {
  const [result] = await producersOf(admin, [place], undefined, {
    openOnly: true,
  });
  if (result.error !== null) throw result.error;
  const open = openTransactions([result]);
  const found = open.find(({ producer }) =>
    flags["start-offset"] === undefined
      ? producer.producerId === flags["producer-id"]
      : producer.currentTransactionStartOffset === flags["start-offset"]
  );
  if (found !== undefined) return found;
  const others = open.map(({ producer }) =>
    `${producer.currentTransactionStartOffset} (producer ${producer.producerId})`
  );
  const which = flags["start-offset"] === undefined
    ? `of producer ${flags["producer-id"]}`
    : `from offset ${flags["start-offset"]}`;
  throw new ExitError(
    ExitCode.NOT_FOUND,
    `${place.topic}:${place.partition} has no open transaction ${which}` +
      (others.length === 0
        ? ""
        : `; open transactions start at ${others.join(", ")}`),
  );
}

/**
 * A broker accepts an abort marker for any producer id, so a wrong id would look like a
 * success. The check needs Read on the topic, and a broker that describes its producers.
 */
async function requireOpen(
  admin: Admin,
  place: TopicPartition,
  flags: IdentityFlags,
): Promise<void> {
  try {
    await lookUp(admin, place, flags);
  } catch (error) {
    const isDenied = error instanceof KafkaError &&
      error.errorName === "TOPIC_AUTHORIZATION_FAILED";
    if (!isDenied && !isUnsupported(error)) throw error;
  }
}

/** A transaction that the caller has fully specified. */
function given(place: TopicPartition, flags: IdentityFlags): OpenTransaction {
  return {
    ...place,
    producer: {
      producerId: flags["producer-id"]!,
      producerEpoch: flags["producer-epoch"]!,
      coordinatorEpoch: flags["coordinator-epoch"]!,
      currentTransactionStartOffset: -1,
      lastSequence: -1,
      lastTimestampMs: -1,
    },
  };
}

/** Brokers before 3.0 cannot report the owner. */
async function ownerOf(
  admin: Admin,
  transaction: OpenTransaction,
): Promise<TransactionDescription | null> {
  try {
    return (await findOwners(admin, [transaction]))[0].owner;
  } catch (error) {
    if (isUnsupported(error)) return null;
    throw error;
  }
}
