// Checks the responses to a simulated ensemble's clients against the committed history.

import { decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import type { Proposal } from "../../../ensemble/proposal.ts";
import { zkErrors } from "../../../platform/wire/zookeeper/errors.ts";
import { juteCodec } from "../../../platform/wire/zookeeper/jute.ts";
import {
  getChildren2Response,
  getDataResponse,
} from "../../../platform/wire/zookeeper/records.ts";
import { check } from "../scenario.ts";
import { type EnsembleHistory, hex } from "./history.ts";
import type { Reply } from "./wire.ts";

interface Asker {
  readonly name: string;
  readonly history: EnsembleHistory;
  readonly judge: (run: () => void) => void;
}

/** Checks that the response to a change matches the committed result. */
export function checkChange(
  { errorCode, reader }: Reply,
  { txn }: Proposal,
): void {
  const code = txn.kind === "error" ? txn.err : 0;
  check(code === errorCode, `Answered ${errorCode}, not ${code}`);
  if (txn.kind !== "create") return;
  const path = reader.utf8(reader.int32());
  check(path === txn.path, `Answered ${path}, created ${txn.path}`);
}

/** Checks that a znode is read as of the response's zxid; `null` if it does not exist. */
export function checkGet(
  { name, history, judge }: Asker,
  path: string,
  reply: Reply,
): { text: string; version: number } | null {
  const state = history.stateAt(path, reply.zxid);
  if (reply.errorCode === zkErrors.NO_NODE.code) {
    const isMissing = (state?.text ?? null) === null;
    judge(() => check(isMissing, `${name} does not find ${path}`));
    return null;
  }
  const { data, stat } = juteCodec(getDataResponse).decode(reply.reader);
  const text = decodeUtf8Lossy(data ?? new Uint8Array(0));
  const { version } = stat;
  judge(() =>
    check(
      state?.text === text && state.version === version,
      `${name} reads ${path} as ${text}, version ${version}, at ${
        hex(reply.zxid)
      }, where it is ${state?.text}, version ${state?.version}`,
    )
  );
  return { text, version };
}

/** Checks that the children are those at the response's zxid. */
export function checkChildren(
  { name, history, judge }: Asker,
  path: string,
  reply: Reply,
): void {
  if (reply.errorCode !== 0) return;
  const { children, stat } = juteCodec(getChildren2Response).decode(
    reply.reader,
  );
  const state = history.stateAt(path, reply.zxid);
  if (state === null) return;
  judge(() =>
    check(
      state.pzxid === stat.pzxid && state.childCount === children?.length,
      `${name} sees ${children?.length} children of ${path} at ${
        hex(reply.zxid)
      }, where it has ${state.childCount}`,
    )
  );
}
