// A transaction and its bytes, as framed in the log and sent between servers. The
// server that decides it serializes it once; the others keep the bytes as received.

import {
  dataInPayload,
  decodeTxn,
  type Txn,
  type TxnContext,
} from "./tree/txn.ts";
import { encodePayload } from "./storage/txn_log.ts";

export interface Proposal {
  readonly context: TxnContext;
  readonly txn: Txn;
  /** Header, record and, from some servers, a digest; must not change. */
  readonly bytes: Uint8Array;
}

/**
 * The proposal of a transaction that was decided here.
 *
 * Its data points into its own bytes, so the request's buffer may be reused.
 */
export function proposalOf(context: TxnContext, txn: Txn): Proposal {
  const bytes = encodePayload({ context, txn, digest: null });
  return { context, txn: withOwnData(txn, bytes), bytes };
}

function withOwnData(txn: Txn, bytes: Uint8Array): Txn {
  switch (txn.kind) {
    case "multi":
      return decodeTxn(bytes).txn;
    case "setData":
    case "reconfig":
    case "create":
    case "create2":
    case "createContainer":
    case "createTtl":
      return { ...txn, data: dataInPayload(bytes) };
    default:
      return txn;
  }
}

/** Decodes a proposal from another server. @throws {DecodeError} */
export function decodeProposal(bytes: Uint8Array): Proposal {
  const { context, txn } = decodeTxn(bytes);
  return { context, txn, bytes };
}
