// Detects at once when another broker's process ends, long before its coordinator
// session expires.
//
// An idle connection to each broker is kept open:
//
//   open ── closed ──► dial ──┬─ accepted ──► open
//                             ├─ refused, and again a moment later ──► ended
//                             └─ no response ──► dial again, later
//
// The only proof is a refused connection to a machine where this same registration was
// reached before: nothing listens there any more. Silence proves nothing: the broker
// may be paused, busy or partitioned, and its session decides.

import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import type {
  BrokerImage,
  ClusterImage,
} from "../../replication/metadata/cluster_image.ts";
import {
  type Connection,
  type Host,
  HostError,
} from "../../platform/host/host.ts";
import { sleep } from "../../platform/host/host.ts";
import type { LinkSecurity } from "../../platform/rpc/client.ts";

/** The interval between the two refused connections that together are proof. */
const SURE_MS = 30;
const REDIAL_MS = 1000;
const DIAL_MS = 5000;

interface PeerWatchOptions {
  readonly host: Host;
  readonly cluster: ClusterMembership;
  /** A broker's inter-broker address; `null` if it has none. */
  readonly addressOf: (
    broker: BrokerImage,
  ) => { readonly host: string; readonly port: number } | null;
  /** The security setup for connections; these connections do not authenticate. */
  readonly security: LinkSecurity;
  /** Whether a refused connection is proof here: no proxy is between the brokers. */
  readonly isTrusted: () => boolean;
  readonly onEnded: (broker: BrokerImage) => void;
}

export class PeerWatch {
  readonly #options: PeerWatchOptions;
  /** By broker id: its broker epoch, and the function that stops watching it. */
  readonly #watched = new Map<number, { epoch: number; stop: () => void }>();
  readonly #stopFollowing: () => void;

  constructor(options: PeerWatchOptions) {
    this.#options = options;
    const { cluster } = options;
    this.#follow(cluster.image);
    this.#stopFollowing = cluster.onChange((image, before) => {
      if (image.brokers !== before.brokers) this.#follow(image);
    });
  }

  close(): void {
    this.#stopFollowing();
    for (const { stop } of this.#watched.values()) stop();
    this.#watched.clear();
  }

  #follow({ brokers }: ClusterImage): void {
    for (const [id, { epoch, stop }] of this.#watched) {
      if (brokers.get(id)?.epoch === epoch) continue;
      this.#watched.delete(id);
      stop();
    }
    for (const broker of brokers.values()) {
      const { id, epoch } = broker;
      if (id === this.#options.cluster.brokerId || this.#watched.has(id)) {
        continue;
      }
      const life = new AbortController();
      this.#watched.set(id, { epoch, stop: () => life.abort() });
      void this.#watch(broker, life.signal);
    }
  }

  async #watch(broker: BrokerImage, life: AbortSignal): Promise<void> {
    const { host, isTrusted, onEnded } = this.#options;
    let wasReached = false;
    let wasReported = false;
    let rejections = 0;
    while (!life.aborted) {
      const outcome = await this.#dial(broker);
      if (life.aborted) {
        if (typeof outcome !== "string") outcome.close();
        return;
      }
      if (typeof outcome !== "string") {
        if (wasReported) this.#options.cluster.brokerReturned(broker.id);
        wasReported = false;
        wasReached = true;
        rejections = 0;
        outcome.keepAlive?.();
        const close = () => outcome.close();
        life.addEventListener("abort", close);
        await untilClosed(outcome);
        life.removeEventListener("abort", close);
        continue;
      }
      rejections = outcome === "refused" && wasReached ? rejections + 1 : 0;
      if (rejections === 2 && isTrusted()) {
        wasReported = true;
        onEnded(broker);
      }
      await sleep(host.clock, rejections === 1 ? SURE_MS : REDIAL_MS);
    }
  }

  async #dial(broker: BrokerImage): Promise<Connection | "refused" | "silent"> {
    const { host, addressOf, security } = this.#options;
    const address = addressOf(broker);
    if (address === null) return "silent";
    try {
      const { tls } = await security();
      return await host.net.connect(address, { timeoutMs: DIAL_MS, tls });
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      return error.kind === "refused" ? "refused" : "silent";
    }
  }
}

async function untilClosed(connection: Connection): Promise<void> {
  const buffer = new Uint8Array(64);
  try {
    while (await connection.read(buffer) !== null);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  } finally {
    connection.close();
  }
}
