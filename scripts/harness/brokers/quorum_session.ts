// A run's own session with the controllers of a KRaft-style cluster, to read its znodes.

import { decodeUtf8 } from "../../../core/platform/base/bytes.ts";
import { loadBrokerConfig } from "../../../core/platform/config/broker/broker_config_load.ts";
import { kraftSettings } from "../../../core/platform/config/broker/kraft_settings.ts";
import { find } from "../../../core/replication/controller/metadata_recovery/history.ts";
import type { ZnodeClient } from "../../../core/platform/coordination/znode_client.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { KraftNode } from "../../../core/broker/kraft/node.ts";
import { exchange } from "../../../core/platform/rpc/exchange.ts";
import {
  describeQuorumRequest,
  describeQuorumResponse,
} from "../../../core/platform/wire/kafka/messages/describe_quorum.ts";

const DESCRIBE_QUORUM = exchange(describeQuorumRequest, describeQuorumResponse);

/** Connects as a broker would, on a plaintext listener, but does not register. */
export class QuorumSession {
  readonly #node: Promise<KraftNode>;
  readonly #stop = new AbortController();
  #znodes: Promise<ZnodeClient> | null = null;

  /** @param voters The value of `controller.quorum.voters`. */
  constructor(voters: string) {
    const { config, texts } = loadBrokerConfig({
      overrides: [
        "process.roles=broker",
        "node.id=1000000",
        "controller.listener.names=CONTROLLER",
        `controller.quorum.voters=${voters}`,
        "broker.session.timeout.ms=4000",
        "log.dirs=/nonexistent",
      ],
    });
    this.#node = KraftNode.open({
      host: denoHost(),
      config,
      texts,
      settings: kraftSettings(config)!,
      jaas: new Map(),
      logger: () => {},
      signal: this.#stop.signal,
    });
  }

  /** A znode's data; `null` if there is no such znode. Waits while there is no quorum. */
  async read(path: string): Promise<string | null> {
    this.#znodes ??= this.#node.then((node) => node.quorum.connect(() => {}));
    const found = await find(await this.#znodes, path);
    return found && decodeUtf8(found.data);
  }

  /** The id of the quorum's leader; `null` if it has none for some seconds. */
  async leaderId(): Promise<number | null> {
    const { quorum } = await this.#node;
    const response = await quorum.forward(DESCRIBE_QUORUM, 0, {
      topics: [{
        topicName: "__cluster_metadata",
        partitions: [{ partitionIndex: 0 }],
      }],
    }).catch(() => null);
    return response?.topics[0]?.partitions[0].leaderId ?? null;
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#znodes?.then((znodes) => znodes.close(), () => {});
  }
}
