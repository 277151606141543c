// A flow's clients for its two clusters, and the limit on their concurrent requests.

import { Admin } from "../../client/admin.ts";
import {
  clientSettings,
  readClientConfig,
} from "../../client/client_settings.ts";
import { asError } from "../../client/client_error.ts";
import { Cluster } from "../../client/cluster.ts";
import { adminConfig } from "../../platform/config/client/client_config.ts";
import type { ClientHost } from "../../platform/host/host.ts";
import { FrameMemory } from "../../platform/rpc/frame_memory.ts";
import type { ClusterConfig, Flow } from "./flows.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";

const TIMEOUT_MS = 10_000;

export type Role = "source" | "target";

export class FlowClients {
  readonly source: Admin;
  readonly target: Admin;

  constructor(
    readonly host: ClientHost,
    readonly flow: Flow,
    readonly timeoutMs = TIMEOUT_MS,
    /** Records pass through the same few buffers: garbage would be half of a mirror's memory. */
    readonly memory = { fetched: new FrameMemory(), sent: new FrameMemory() },
  ) {
    const connect = ({ client }: ClusterConfig) => {
      const settings = clientSettings(readClientConfig(adminConfig, client), {
        apiTimeoutMs: timeoutMs,
      });
      return new Admin(new Cluster(host, { ...settings, memory }));
    };
    this.source = connect(flow.source);
    this.target = connect(flow.target);
  }

  /** Clients for the same flow, with their own connections. */
  clone(): FlowClients {
    return new FlowClients(this.host, this.flow, this.timeoutMs, this.memory);
  }

  get isClosed(): boolean {
    return this.target.cluster.isClosed;
  }

  close(): void {
    this.source.close();
    this.target.close();
  }
}

const AT_ONCE = 32;

/** Maps several items concurrently, to avoid waiting for one round trip per item. */
export function mapAtOnce<T, R>(
  items: readonly T[],
  use: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  return mapConcurrently([...items.keys()], AT_ONCE, (i) => use(items[i], i));
}

/** Like `mapAtOnce`, but tries every item before it throws the first error. */
export async function tryAll<T>(
  items: readonly T[],
  use: (item: T) => Promise<void>,
): Promise<void> {
  const errorOf = (item: T) => use(item).then(() => null, asError);
  for (const error of await mapAtOnce(items, errorOf)) if (error) throw error;
}
