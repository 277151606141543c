// Selects the transaction protocol and its request versions. In transactions v2
// (KIP-890), each transaction has its own epoch, and a partition joins the transaction
// with its first batch.
//
// Source: KIP-890.

import type { KafkaConnection } from "../../platform/rpc/client.ts";
import { type AskedBroker, tooOld } from "../../platform/rpc/too_old.ts";
import { endTxnRequest } from "../../platform/wire/kafka/messages/end_txn.ts";
import { produceRequest } from "../../platform/wire/kafka/messages/produce.ts";
import { txnOffsetCommitRequest } from "../../platform/wire/kafka/messages/txn_offset_commit.ts";
import type { MessageSchema } from "../../platform/wire/kafka/schema.ts";

/** From these versions on, a request belongs to transactions v2. */
const NEWER = { produce: 12, offsetCommit: 5, end: 5 } as const;
const FEATURE = { name: "transaction.version", level: 2 } as const;
/** The first version of Produce that names a transaction. */
const PRODUCE_VERSION_MIN = 3;
/** The version of TxnOffsetCommit that names topics by id. */
const OFFSET_COMMIT_BY_ID = 6;

/** A range of equivalent versions, both inclusive. */
export interface VersionSpan {
  readonly min: number;
  readonly max: number;
}

function span(min: number, newer: number, isNewer: boolean): VersionSpan {
  return isNewer ? { min: newer, max: newer } : { min, max: newer - 1 };
}

export function produceVersions(isNewer: boolean): VersionSpan {
  return span(PRODUCE_VERSION_MIN, NEWER.produce, isNewer);
}

export function offsetCommitVersions(
  isNewer: boolean,
  hasTopicIds: boolean,
): VersionSpan {
  if (isNewer && hasTopicIds) {
    return { min: NEWER.offsetCommit, max: OFFSET_COMMIT_BY_ID };
  }
  return span(0, NEWER.offsetCommit, isNewer);
}

export function endVersions(isNewer: boolean): VersionSpan {
  return span(0, NEWER.end, isNewer);
}

/** Whether a broker, and the cluster with it, supports transactions v2 (KIP-890). */
export function offersNewer(connection: KafkaConnection): boolean {
  const level = connection.features.get(FEATURE.name) ?? 0;
  return level >= FEATURE.level &&
    connection.versionOf(produceRequest) >= NEWER.produce &&
    connection.versionOf(txnOffsetCommitRequest) >= NEWER.offsetCommit &&
    connection.versionOf(endTxnRequest) >= NEWER.end;
}

/** @throws {KafkaError} UNSUPPORTED_VERSION if the broker supports only a lower version. */
export function checkVersion(
  broker: AskedBroker,
  request: MessageSchema,
  need: {
    readonly version: number;
    readonly versionMin: number;
    /** What needs the version, as the text after "cannot"; the API's own purpose if omitted. */
    readonly purpose?: string;
  },
): void {
  if (need.version < need.versionMin) throw tooOld(broker, request, need);
}
