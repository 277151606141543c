// A client of ZooKeeper's protocol: one session, with the tree below its chroot.
//
//   const client = await connectZooKeeper({ host, connect: "zk1,zk2,zk3/kafka", timeoutMs: 18_000 });
//   await client.create({ path: "/a", data: null, mode: "persistent" });
//   client.addWatch("/a", { isRecursive: true }, (event) => …);
//   await client.close();
//
// Calls complete in the order they were made. They fail with a `ZkError`: the server's
// error, CONNECTION_LOSS if the connection broke before the response (the outcome of a
// write is then unknown), or SESSION_EXPIRED if the session has ended.

import type { DigestLogin } from "../../platform/security/sasl/digest_md5.ts";
import type {
  SessionState,
  ZnodeEvent,
  ZnodeStat,
  ZnodeWatcher,
} from "../../platform/coordination/znode_client.ts";
import {
  type ClientHost,
  HostError,
  type HostErrorKind,
} from "../../platform/host/host.ts";
import { isZkError, ZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { Acl } from "../../platform/wire/zookeeper/records.ts";
import type { CallPlan } from "./call.ts";
import {
  type ConnectString,
  parseConnectString,
  serverText,
} from "./connect_string.ts";
import * as operations from "./operations.ts";
import type { ClientCreateMode, MemberChange, Step } from "./operations.ts";
import { RepeatedWatch } from "./repeated_watch.ts";
import { Session } from "./session.ts";
import type { Credentials } from "./session_frames.ts";
import type { OneShotKind, WatchEvent, WatchRun } from "./watch_registry.ts";

export interface ZooKeeperOptions {
  readonly host: ClientHost;
  /** `host:port,…[/chroot]`. */
  readonly connect: string | ConnectString;
  /** The requested session timeout, in milliseconds. */
  readonly timeoutMs: number;
  /** How long to try to reach the first server; the session timeout if omitted. */
  readonly connectTimeoutMs?: number;
  /** Called with one line if no server grants a session for several seconds. */
  readonly logger?: (line: string) => void;
  readonly inFlightMax?: number;
  /** Authenticated on each server before anything else. */
  readonly credentials?: readonly Credentials[];
  /** The SASL credentials for each server; `null` or omitted for no authentication. */
  readonly login?: DigestLogin | null;
}

/** Anyone may do everything. */
export const OPEN_ACL: readonly Acl[] = [
  { perms: 31, id: { scheme: "world", id: "anyone" } },
];

/** No server of an ensemble granted a session in time. */
export class EnsembleUnreachableError extends HostError {
  constructor(
    /** Everything that was tried, as `host:port`. */
    readonly addresses: readonly string[],
    timeoutMs: number,
    last: Error | null,
  ) {
    const kind: HostErrorKind = last instanceof HostError
      ? last.kind
      : "timedOut";
    super(
      kind,
      `Cannot reach ZooKeeper at ${addresses.join(", ")} within ` +
        `${Math.round(timeoutMs)} ms: ${last?.message ?? "no answer"}`,
      { cause: last ?? undefined },
    );
  }
}

const SLOW_MS = 3000;

/**
 * Opens a session.
 *
 * @throws {EnsembleUnreachableError} If no server grants a session in time.
 * @throws {ConfigError} If the connect string is malformed.
 * @throws {ZkError} AUTH_FAILED.
 */
export async function connectZooKeeper(
  options: ZooKeeperOptions,
): Promise<ZooKeeperClient> {
  const connect = typeof options.connect === "string"
    ? parseConnectString(options.connect)
    : options.connect;
  const { host, timeoutMs, inFlightMax, login, credentials = [] } = options;
  const { servers, chroot } = connect;
  const session = new Session({
    ...{ host, servers, timeoutMs, inFlightMax, login },
  });
  for (const each of credentials) await session.prove(each);
  const limitMs = options.connectTimeoutMs ?? timeoutMs;
  const cancelWord = host.clock.after(SLOW_MS, () => {
    const reason = session.lastFailure?.message ?? "no answer yet";
    const addresses = servers.map(serverText).join(", ");
    options.logger?.(`waiting for ZooKeeper at ${addresses}: ${reason}`);
  });
  const isConnected = await firstConnection(host, session, limitMs);
  cancelWord();
  if (!isConnected) {
    await session.close();
    if (isZkError(session.lastFailure, "AUTH_FAILED")) {
      throw session.lastFailure;
    }
    const addresses = servers.map(serverText);
    throw new EnsembleUnreachableError(addresses, limitMs, session.lastFailure);
  }
  return new ZooKeeperClient(session, chroot);
}

function firstConnection(
  host: ClientHost,
  session: Session,
  limitMs: number,
): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (isConnected: boolean) => {
      stopTimer();
      stopListening();
      resolve(isConnected);
    };
    const stopListening = session.onState((state) =>
      settle(state === "connected")
    );
    const stopTimer = host.clock.after(limitMs, () => settle(false));
    session.start();
  });
}

function nullWhereGone(error: unknown): null {
  if (isZkError(error, "NO_NODE")) return null;
  throw error;
}

/** A ZooKeeper client with one session; paths are relative to its chroot. */
export class ZooKeeperClient {
  readonly #session: Session;
  readonly #chroot: string;
  /** Keyed by the caller's function: passing the same one twice sets one watch. */
  readonly #runs = new WeakMap<ZnodeWatcher, WatchRun>();

  constructor(session: Session, chroot: string) {
    this.#session = session;
    this.#chroot = chroot;
  }

  get sessionId(): bigint {
    return this.#session.id;
  }

  /** The session timeout that the server grants, in milliseconds. */
  get timeoutMs(): number {
    return this.#session.timeoutMs;
  }

  get state(): SessionState | "connecting" {
    return this.#session.state;
  }

  /** `host:port` of the server, `null` while there is none. */
  get server(): string | null {
    return this.#session.server;
  }

  /** The session is certain to be alive until this monotonic time, as far as the client can tell. */
  get livesUntilMs(): number {
    return this.#session.livesUntilMs;
  }

  get lastZxid(): bigint {
    return this.#session.lastZxid;
  }

  /** `""`, or the path on the server that is the root here. */
  get chroot(): string {
    return this.#chroot;
  }

  /** The same session, with server-side paths. */
  withoutChroot(): ZooKeeperClient {
    return new ZooKeeperClient(this.#session, "");
  }

  onState(run: (state: SessionState) => void): () => void {
    return this.#session.onState(run);
  }

  /** @throws {ZkError} NODE_EXISTS, NO_NODE (parent), NO_CHILDREN_FOR_EPHEMERALS, NO_AUTH, INVALID_ACL. */
  async create(znode: {
    readonly path: string;
    readonly data: Uint8Array | null;
    readonly mode: ClientCreateMode;
    /** Open to all if omitted. */
    readonly acl?: readonly Acl[];
    readonly ttlMs?: number;
  }): Promise<{ path: string; stat: ZnodeStat }> {
    const made = await this.#call(operations.create({
      ...znode,
      acl: znode.acl ?? OPEN_ACL,
      path: this.#outer(znode.path),
    }));
    const stat = made.stat ?? await this.#statOf(made.path);
    return { path: this.#inner(made.path), stat };
  }

  /** The stat of a znode just created on a server that does not return it. @throws {ZkError} NO_NODE. */
  #statOf(at: string): Promise<ZnodeStat> {
    return this.#call(operations.exists(at));
  }

  /** @throws {ZkError} NO_NODE, BAD_VERSION, NOT_EMPTY, NO_AUTH. */
  delete(path: string, version: number): Promise<void> {
    return this.#call(operations.remove(this.#outer(path), version));
  }

  /** `null` if there is none; the watch is set either way. */
  async exists(
    path: string,
    watch?: ZnodeWatcher,
  ): Promise<ZnodeStat | null> {
    const at = this.#outer(path);
    const run = this.#runOf(watch);
    const plan = operations.exists(
      at,
      run && ((errorName) => {
        if (errorName === "OK") this.#session.watches.add("data", at, run);
        if (errorName === "NO_NODE") {
          this.#session.watches.add("exist", at, run);
        }
      }),
    );
    try {
      return await this.#call(plan);
    } catch (error) {
      if (isZkError(error, "NO_NODE")) return null;
      throw error;
    }
  }

  /** @throws {ZkError} NO_NODE, NO_AUTH; a watch is set only if the znode exists. */
  get(
    path: string,
    watch?: ZnodeWatcher,
  ): Promise<{ data: Uint8Array; stat: ZnodeStat }> {
    const at = this.#outer(path);
    return this.#call(
      operations.getData(at, this.#watchIfThere("data", at, watch)),
    );
  }

  /** Names, unsorted. @throws {ZkError} NO_NODE, NO_AUTH. */
  children(
    path: string,
    watch?: ZnodeWatcher,
  ): Promise<{ names: string[]; stat: ZnodeStat }> {
    const at = this.#outer(path);
    return this.#call(
      operations.getChildren(at, this.#watchIfThere("child", at, watch)),
    );
  }

  /** @throws {ZkError} NO_NODE, BAD_VERSION, NO_AUTH. */
  set(
    path: string,
    data: Uint8Array | null,
    version: number,
  ): Promise<ZnodeStat> {
    return this.#call(operations.setData(this.#outer(path), data, version));
  }

  /** @throws {ZkError} NO_NODE, NO_AUTH. */
  getAcl(
    path: string,
  ): Promise<{ acl: readonly Acl[]; stat: ZnodeStat }> {
    return this.#call(operations.getAcl(this.#outer(path)));
  }

  /**
   * @param version The version of the ACL itself (`aversion`).
   * @throws {ZkError} NO_NODE, BAD_VERSION, NO_AUTH, INVALID_ACL.
   */
  setAcl(
    path: string,
    acl: readonly Acl[],
    version: number,
  ): Promise<ZnodeStat> {
    return this.#call(operations.setAcl(this.#outer(path), acl, version));
  }

  /** Resolves when the server has everything that its leader had committed at the time of the request. */
  sync(path: string): Promise<void> {
    return this.#call(operations.sync(this.#outer(path)));
  }

  /**
   * Executes all steps or none.
   *
   * @throws {ZkError} The first failing step's error, with its `operationIndex`.
   */
  async multi(
    steps: readonly Step[],
  ): Promise<operations.StepResult[]> {
    const results = await this.#call(
      operations.multi(
        steps.map((step) => ({ ...step, path: this.#outer(step.path) })),
      ),
    );
    return await Promise.all(results.map(async ({ path, stat }, index) => {
      const isStatMissing = stat === null && steps[index].kind === "create";
      // It may have been deleted by a later step.
      const known = isStatMissing
        ? await this.#statOf(path).catch(nullWhereGone)
        : stat;
      return { path: this.#inner(path), stat: known };
    }));
  }

  /**
   * Watches a znode, and optionally all below it, until it is stopped.
   *
   * On servers before ZooKeeper 3.6 the watch is emulated; see repeated_watch.ts.
   *
   * @returns A function that stops the watch.
   */
  async addWatch(
    path: string,
    { isRecursive }: { readonly isRecursive: boolean },
    watch: ZnodeWatcher,
  ): Promise<() => Promise<void>> {
    const at = this.#outer(path);
    const kind = isRecursive ? "recursive" : "persistent";
    const run = this.#runOf(watch)!;
    const { watches } = this.#session;
    try {
      await this.#call(operations.addWatch(at, isRecursive, (errorName) => {
        if (errorName === "OK") watches.add(kind, at, run);
      }));
    } catch (error) {
      if (!isZkError(error, "UNIMPLEMENTED")) throw error;
      const options = { isRecursive, tell: watch };
      const repeated = await RepeatedWatch.begin(this, path, options);
      return () => Promise.resolve(repeated.stop());
    }
    return async () => {
      // A server removes all of a client's watches at a path at once.
      if (!watches.remove(kind, at, run) || watches.has(at)) return;
      try {
        await this.#call(operations.removeWatches(at));
      } catch (error) {
        if (!isZkError(error, "NO_WATCHER")) throw error;
      }
    };
  }

  /** This session's ephemeral znodes whose paths start with the prefix. */
  async ephemerals(prefix = "/"): Promise<string[]> {
    const paths = await this.#call(
      operations.getEphemerals(this.#outer(prefix)),
    );
    return paths.map((path) => this.#inner(path));
  }

  /** The number of a znode's descendants. @throws {ZkError} NO_NODE. */
  countDescendants(path: string): Promise<number> {
    return this.#call(operations.countDescendants(this.#outer(path)));
  }

  /** This client's identities, as the server sees them. */
  whoAmI() {
    return this.#call(operations.whoAmI());
  }

  /** Changes the members of the ensemble; returns the resulting configuration. */
  reconfig(
    change: MemberChange,
  ): Promise<{ data: Uint8Array; stat: ZnodeStat }> {
    return this.#call(operations.reconfig(change));
  }

  /** Authenticates an identity from now on. @throws {ZkError} AUTH_FAILED: the session has ended. */
  async authenticate(credentials: Credentials): Promise<void> {
    const errorName = await this.#session.prove(credentials);
    if (errorName !== "OK") throw new ZkError(errorName, credentials.scheme);
  }

  /** Ends the session; its ephemeral znodes are deleted. */
  close(): Promise<void> {
    return this.#session.close();
  }

  #call<T>(plan: CallPlan<T>): Promise<T> {
    return this.#session.call(plan);
  }

  #watchIfThere(
    kind: OneShotKind,
    at: string,
    watch: ZnodeWatcher | undefined,
  ): operations.TimedResponse {
    const run = this.#runOf(watch);
    return run && ((errorName) => {
      if (errorName === "OK") this.#session.watches.add(kind, at, run);
    });
  }

  #runOf(watch: ZnodeWatcher | undefined): WatchRun | undefined {
    if (watch === undefined) return undefined;
    let run = this.#runs.get(watch);
    if (run === undefined) {
      run = ({ type, path }: WatchEvent) => {
        const event: ZnodeEvent = { type, path: this.#inner(path) };
        watch(event);
      };
      this.#runs.set(watch, run);
    }
    return run;
  }

  /** Converts a client path to the server-side path. */
  #outer(path: string): string {
    if (this.#chroot === "") return path;
    return path === "/" ? this.#chroot : this.#chroot + path;
  }

  /** Converts a server-side path to the client path. */
  #inner(path: string): string {
    if (this.#chroot === "") return path;
    if (path === this.#chroot) return "/";
    return path.startsWith(`${this.#chroot}/`)
      ? path.slice(this.#chroot.length)
      : path;
  }
}
