// Requests of ZooKeeper's protocol as plans: what is sent, and how the response is
// decoded. Paths are server-side paths.
//
// Source: ZooKeeper's published jute files (3.8).

import type { ZnodeStat } from "../../platform/coordination/znode_client.ts";
import type { Reader } from "../../platform/wire/reader.ts";
import type { Writer } from "../../platform/wire/writer.ts";
import {
  ZkError,
  type ZkErrorName,
  zkErrorName,
} from "../../platform/wire/zookeeper/errors.ts";
import {
  juteCodec,
  type JuteValue,
} from "../../platform/wire/zookeeper/jute.ts";
import {
  type Acl,
  addWatchRequest,
  checkVersionRequest,
  create2Response,
  createRequest,
  createTtlRequest,
  deleteRequest,
  getAclResponse,
  getAllChildrenNumberResponse,
  getChildren2Response,
  getDataResponse,
  getEphemeralsResponse,
  multiHeader,
  OpCode,
  reconfigRequest,
  removeWatchesRequest,
  setAclRequest,
  setDataRequest,
  type Stat,
  stat as statRecord,
  whoAmIResponse,
} from "../../platform/wire/zookeeper/records.ts";
import type { CallPlan } from "./call.ts";

export type ClientCreateMode =
  | "persistent"
  | "ephemeral"
  | "persistentSequential"
  | "ephemeralSequential"
  | "container"
  | "ttl"
  | "ttlSequential";

const MODE_FLAGS: { readonly [M in ClientCreateMode]: number } = {
  persistent: 0,
  ephemeral: 1,
  persistentSequential: 2,
  ephemeralSequential: 3,
  container: 4,
  ttl: 5,
  ttlSequential: 6,
};

/** A znode to create. */
export interface NewZnode {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly mode: ClientCreateMode;
  readonly acl: readonly Acl[];
  /** For the modes with a time to live. */
  readonly ttlMs?: number;
}

/** One step of a multi; a version of -1 matches any. */
export type Step =
  | ({ readonly kind: "create" } & NewZnode)
  | { readonly kind: "delete"; readonly path: string; readonly version: number }
  | {
    readonly kind: "set";
    readonly path: string;
    readonly data: Uint8Array | null;
    readonly version: number;
  }
  | { readonly kind: "check"; readonly path: string; readonly version: number };

/** The resulting `path` of a create; the `stat` of a create or a set. */
export interface StepResult {
  readonly path: string;
  readonly stat: ZnodeStat | null;
}

/** A `Stat` in kq's own units. */
function toZnodeStat(stat: Stat): ZnodeStat {
  const { ctime, mtime, ...rest } = stat;
  return { ...rest, ctimeMs: Number(ctime), mtimeMs: Number(mtime) };
}

function readStat(reader: Reader): ZnodeStat {
  return toZnodeStat(juteCodec(statRecord).decode(reader));
}

function writeText(writer: Writer, text: string): void {
  const bytes = new TextEncoder().encode(text);
  writer.int32(bytes.length);
  writer.raw(bytes);
}

function readText(reader: Reader): string {
  return reader.utf8(reader.int32());
}

/** Container and TTL znodes have their own requests; `create` returns no `Stat`. */
function createOpCode(mode: ClientCreateMode, isOld = false): number {
  if (mode === "container") return OpCode.createContainer;
  if (mode.startsWith("ttl")) return OpCode.createTtl;
  return isOld ? OpCode.create : OpCode.create2;
}

/** What ZooKeeper 3.4 lacks to create a znode of this mode; `null` if it can. */
function lackedFor(mode: ClientCreateMode): string | null {
  if (mode === "container") return "containers";
  return mode.startsWith("ttl") ? "times to live" : null;
}

function encodeCreate(
  writer: Writer,
  { path, data, mode, acl, ttlMs = 0 }: NewZnode,
): void {
  const request = { path, data, acl, flags: MODE_FLAGS[mode] };
  if (createOpCode(mode) === OpCode.createTtl) {
    juteCodec(createTtlRequest).encode(writer, {
      ...request,
      ttl: BigInt(ttlMs),
    });
  } else juteCodec(createRequest).encode(writer, request);
}

function decodeCreated(reader: Reader) {
  const { path, stat } = juteCodec(create2Response).decode(reader);
  return { path, stat: toZnodeStat(stat) };
}

/** `stat` is `null` on servers before 3.5, which do not return it. */
export function create(znode: NewZnode): CallPlan<StepResult> {
  const lacked = lackedFor(znode.mode);
  const plan = {
    subject: znode.path,
    encode: (writer: Writer) => encodeCreate(writer, znode),
  };
  return {
    ...plan,
    opCode: createOpCode(znode.mode),
    decode: decodeCreated,
    since: "3.5",
    brought: lacked ?? undefined,
    older: lacked !== null ? undefined : {
      ...plan,
      opCode: OpCode.create,
      decode: (reader) => ({ path: readText(reader), stat: null }),
    },
  };
}

export function remove(path: string, version: number): CallPlan<void> {
  return {
    opCode: OpCode.delete,
    subject: path,
    encode: (writer) =>
      juteCodec(deleteRequest).encode(writer, { path, version }),
    decode: () => {},
  };
}

/**
 * Sets a read's watch: called with the response's code before the response is
 * delivered.
 */
export type TimedResponse = ((errorName: ZkErrorName) => void) | undefined;

function read<T>(
  opCode: number,
  path: string,
  onResponse: TimedResponse,
  decode: (reader: Reader) => T,
): CallPlan<T> {
  return {
    opCode,
    subject: path,
    encode: (writer) => {
      writeText(writer, path);
      writer.bool(onResponse !== undefined);
    },
    decode,
    onResponse,
  };
}

export function exists(path: string, onResponse?: TimedResponse) {
  return read(OpCode.exists, path, onResponse, readStat);
}

/** Stands for null data, which only its identity tells from empty data. */
export const NULL_DATA: Uint8Array = new Uint8Array(0);

export function getData(path: string, onResponse?: TimedResponse) {
  return read(OpCode.getData, path, onResponse, (reader) => {
    const { data, stat } = juteCodec(getDataResponse).decode(reader);
    return { data: data ?? NULL_DATA, stat: toZnodeStat(stat) };
  });
}

export function getChildren(path: string, onResponse?: TimedResponse) {
  return read(OpCode.getChildren2, path, onResponse, (reader) => {
    const { children, stat } = juteCodec(getChildren2Response).decode(reader);
    return { names: [...children], stat: toZnodeStat(stat) };
  });
}

export function setData(
  path: string,
  data: Uint8Array | null,
  version: number,
): CallPlan<ZnodeStat> {
  return {
    opCode: OpCode.setData,
    subject: path,
    encode: (writer) =>
      juteCodec(setDataRequest).encode(writer, { path, data, version }),
    decode: readStat,
  };
}

export function getAcl(
  path: string,
): CallPlan<{ acl: readonly Acl[]; stat: ZnodeStat }> {
  return {
    opCode: OpCode.getAcl,
    subject: path,
    encode: (writer) => writeText(writer, path),
    decode: (reader) => {
      const { acl, stat } = juteCodec(getAclResponse).decode(reader);
      return { acl, stat: toZnodeStat(stat) };
    },
  };
}

/** @param version The version of the ACL itself (`aversion`). */
export function setAcl(
  path: string,
  acl: readonly Acl[],
  version: number,
): CallPlan<ZnodeStat> {
  return {
    opCode: OpCode.setAcl,
    subject: path,
    encode: (writer) =>
      juteCodec(setAclRequest).encode(writer, { path, acl, version }),
    decode: readStat,
  };
}

export function sync(path: string): CallPlan<void> {
  return {
    opCode: OpCode.sync,
    subject: path,
    encode: (writer) => writeText(writer, path),
    decode: () => {},
  };
}

export function getEphemerals(prefix: string): CallPlan<readonly string[]> {
  return {
    opCode: OpCode.getEphemerals,
    subject: prefix,
    encode: (writer) => writeText(writer, prefix),
    decode: (reader) =>
      juteCodec(getEphemeralsResponse).decode(reader).ephemerals,
    since: "3.6",
  };
}

export function countDescendants(path: string): CallPlan<number> {
  return {
    opCode: OpCode.getAllChildrenNumber,
    subject: path,
    encode: (writer) => writeText(writer, path),
    decode: (reader) =>
      juteCodec(getAllChildrenNumberResponse).decode(reader).totalNumber,
    since: "3.6",
  };
}

export function whoAmI(): CallPlan<
  JuteValue<typeof whoAmIResponse>["clientInfo"]
> {
  return {
    opCode: OpCode.whoAmI,
    subject: "the client",
    decode: (reader) => juteCodec(whoAmIResponse).decode(reader).clientInfo,
    since: "3.7",
  };
}

/** A persistent watch, which also covers the znodes below `path` if it is recursive. */
export function addWatch(
  path: string,
  isRecursive: boolean,
  onResponse: TimedResponse,
): CallPlan<void> {
  return {
    opCode: OpCode.addWatch,
    subject: path,
    encode: (writer) =>
      juteCodec(addWatchRequest).encode(writer, {
        path,
        mode: isRecursive ? 1 : 0,
      }),
    decode: () => {},
    onResponse,
    since: "3.6",
    brought: "persistent watches",
  };
}

const ANY_WATCHER = 3;

export function removeWatches(path: string): CallPlan<void> {
  return {
    opCode: OpCode.removeWatches,
    subject: path,
    encode: (writer) =>
      juteCodec(removeWatchesRequest).encode(writer, {
        path,
        type: ANY_WATCHER,
      }),
    decode: () => {},
    since: "3.5",
  };
}

/** Members of the ensemble, as comma-separated `server.N` lines; `null` for no change. */
export interface MemberChange {
  readonly joining: string | null;
  readonly leaving: string | null;
  /** The complete new membership, instead of the other two fields. */
  readonly members: string | null;
  /** -1 matches any current version. */
  readonly configVersion: bigint;
}

/** Returns the resulting configuration. */
export function reconfig(
  { joining, leaving, members, configVersion }: MemberChange,
): CallPlan<{ data: Uint8Array; stat: ZnodeStat }> {
  return {
    opCode: OpCode.reconfig,
    subject: "the ensemble's configuration",
    encode: (writer) =>
      juteCodec(reconfigRequest).encode(writer, {
        joiningServers: joining,
        leavingServers: leaving,
        newMembers: members,
        curConfigId: configVersion,
      }),
    decode: (reader) => {
      const { data, stat } = juteCodec(getDataResponse).decode(reader);
      return { data: data ?? new Uint8Array(0), stat: toZnodeStat(stat) };
    },
    since: "3.5",
    brought: "changes of an ensemble's members",
  };
}

/** All steps or none; a failure names the first that failed. */
export function multi(steps: readonly Step[]): CallPlan<StepResult[]> {
  const made = steps.flatMap((step) => step.kind === "create" ? [step] : []);
  if (made.length === 0) return multiPlan(steps, false);
  const lacked = made.map(({ mode }) => lackedFor(mode))
    .find((each) => each !== null);
  return {
    ...multiPlan(steps, false),
    since: "3.5",
    brought: lacked,
    older: lacked === undefined ? multiPlan(steps, true) : undefined,
  };
}

function multiPlan(
  steps: readonly Step[],
  isOld: boolean,
): CallPlan<StepResult[]> {
  return {
    opCode: OpCode.multi,
    subject: steps[0]?.path ?? "a multi without steps",
    encode: (writer) => {
      for (const step of steps) encodeStep(writer, step, isOld);
      writeMultiHeader(writer, -1, true);
    },
    decode: (reader) => decodeResults(reader, steps),
    decodeRejection: (reader) => firstFailure(reader, steps),
  };
}

function writeMultiHeader(
  writer: Writer,
  type: number,
  done: boolean,
): void {
  juteCodec(multiHeader).encode(writer, { type, done, err: -1 });
}

function encodeStep(writer: Writer, step: Step, isOld: boolean): void {
  switch (step.kind) {
    case "create":
      writeMultiHeader(writer, createOpCode(step.mode, isOld), false);
      return encodeCreate(writer, step);
    case "delete":
      writeMultiHeader(writer, OpCode.delete, false);
      return juteCodec(deleteRequest).encode(writer, step);
    case "set":
      writeMultiHeader(writer, OpCode.setData, false);
      return juteCodec(setDataRequest).encode(writer, step);
    case "check":
      writeMultiHeader(writer, OpCode.check, false);
      return juteCodec(checkVersionRequest).encode(writer, step);
  }
}

/** @throws {ZkError} The error of the first failed step: ZooKeeper responds to a failed multi with code 0. */
function decodeResults(reader: Reader, steps: readonly Step[]): StepResult[] {
  const results: StepResult[] = [];
  let rejection: ZkError | null = null;
  for (let index = 0;; index++) {
    const { type, done } = juteCodec(multiHeader).decode(reader);
    if (done) break;
    const path = steps[index]?.path ?? "";
    switch (type) {
      case OpCode.error: {
        const name = zkErrorName(reader.int32());
        const isCause = name !== "OK" && name !== "RUNTIME_INCONSISTENCY";
        if (isCause) rejection ??= new ZkError(name, path, index);
        break;
      }
      case OpCode.create:
        results.push({ path: readText(reader), stat: null });
        break;
      case OpCode.create2:
        results.push(decodeCreated(reader));
        break;
      case OpCode.setData:
        results.push({ path, stat: readStat(reader) });
        break;
      default:
        results.push({ path, stat: null });
    }
  }
  if (rejection !== null) throw rejection;
  return results;
}

function firstFailure(
  reader: Reader,
  steps: readonly Step[],
): ZkError | null {
  try {
    decodeResults(reader, steps);
    return null;
  } catch (error) {
    if (error instanceof ZkError) return error;
    throw error;
  }
}
