// A client's network that loses changing requests, or their responses.

import { CHANGING_APIS } from "../../../broker/dispatch/changing_apis.ts";
import { WRITE_OP_CODES } from "../../../client/zookeeper/call.ts";
import {
  type Connection,
  type Host,
  HostError,
} from "../../../platform/host/host.ts";
import { apiKeys } from "../../../platform/wire/kafka/api_keys.ts";
import { altered } from "../../altered.ts";

/** What happens to a client, from its first changing request on. */
export type Loss =
  /** The connection ends in place of the response. Retries work. */
  | "one response"
  /** No changing request gets its response, so the client's own timeout ends the call. */
  | "every response"
  /** The broker gets the request, and then the cluster is unreachable. */
  | "the response and the cluster"
  /** The broker does not get the request, and then the cluster is unreachable. */
  | "the request and the cluster"
  /** The cluster is unreachable before the call. */
  | "the cluster";

/** The admin APIs, and those of producers and consumers. */
const CHANGING_KEYS: ReadonlySet<number> = new Set([
  ...CHANGING_APIS.keys(),
  apiKeys.Produce,
  apiKeys.EndTxn,
  apiKeys.ShareAcknowledge,
]);

/** These requests end with `validateOnly` and an empty tag buffer. */
const VALIDATING_KEYS: ReadonlySet<number> = new Set([
  apiKeys.AlterClientQuotas,
  apiKeys.AlterConfigs,
  apiKeys.CreatePartitions,
  apiKeys.CreateTopics,
  apiKeys.EraseRecords,
  apiKeys.IncrementalAlterConfigs,
  apiKeys.PurgeSetAsideLogs,
]);

const ZOOKEEPER_PORT = 2181;

export class LossyLink {
  readonly host: Host;
  /** Resolves when the first response, or request, is lost. */
  readonly struck: Promise<void>;
  hasStruck = false;
  readonly #onStruck: () => void;
  #loss: Loss | null = null;
  #keys = CHANGING_KEYS;

  constructor(host: Host) {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.struck = promise;
    this.#onStruck = resolve;
    const connect: Host["net"]["connect"] = async (address, options) => {
      if (this.#isCut) throw unreachable();
      return this.#lossy(
        await host.net.connect(address, options),
        address.port === ZOOKEEPER_PORT,
      );
    };
    this.host = { ...host, net: altered(host.net, { connect }) };
  }

  /** @param keys The APIs to strike; all that change something by default. */
  arm(loss: Loss, keys?: readonly number[]): void {
    this.#loss = loss;
    this.#keys = keys ? new Set(keys) : CHANGING_KEYS;
  }

  get #isCut(): boolean {
    return this.#loss === "the cluster" ||
      (this.hasStruck && this.#loss!.endsWith("and the cluster"));
  }

  #strike(): void {
    this.hasStruck = true;
    this.#onStruck();
  }

  #lossy(connection: Connection, isZooKeeper: boolean): Connection {
    let losesResponse = false;
    return {
      peer: connection.peer,
      local: connection.local,
      certificate: connection.certificate,
      close: () => connection.close(),
      write: async (source) => {
        if (this.#isCut) throw unreachable();
        const isTarget = this.#loss !== null &&
          !(this.#loss === "one response" && this.hasStruck) &&
          (isZooKeeper
            ? hasZnodeWrite(source)
            : keysIn(source).some((key) => this.#keys.has(key)));
        if (isTarget && this.#loss === "the request and the cluster") {
          this.#strike();
          throw unreachable();
        }
        losesResponse ||= isTarget;
        await connection.write(source);
      },
      read: async (target) => {
        for (;;) {
          const count = await connection.read(target);
          if (!losesResponse || count === null) return count;
          this.#strike();
          if (this.#loss !== "every response") return null;
        }
      },
    };
  }
}

function unreachable(): HostError {
  return new HostError("reset", "the test has cut the network");
}

function hasZnodeWrite(bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at + 12 <= bytes.length; at += 4 + view.getUint32(at)) {
    // A connect request has 0 in place of an xid.
    const xid = view.getInt32(at + 4);
    if (xid > 0 && WRITE_OP_CODES.has(view.getInt32(at + 8))) return true;
  }
  return false;
}

/** The API keys of the requests in a write, except those that only validate or list. Small requests are written whole. */
function keysIn(bytes: Uint8Array): number[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const keys: number[] = [];
  for (let at = 0; at + 6 <= bytes.length; at += 4 + view.getUint32(at)) {
    const key = view.getInt16(at + 4);
    const end = at + 4 + view.getUint32(at);
    const onlyReads = key === apiKeys.InjectFault
      ? new TextDecoder().decode(bytes.subarray(at, end)).includes(
        '"kind":"list"',
      )
      : VALIDATING_KEYS.has(key) && bytes[end - 2] === 1;
    if (!onlyReads) keys.push(key);
  }
  return keys;
}
