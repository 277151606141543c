// The controller's connections to all other brokers during one controller epoch, and
// the replica states that they have reported.

import type { Host } from "../../../platform/host/host.ts";
import type {
  BrokerEndpoint,
  BrokerImage,
  ClusterImage,
  PartitionImage,
  TopicImage,
} from "../../metadata/cluster_image.ts";
import type { LinkSecurity } from "../../../platform/rpc/client.ts";
import { BrokerChannel } from "./broker_channel.ts";
import type { ReplicaResult } from "./control_messages.ts";
import type { ControlState } from "./control_requests.ts";

interface ChannelManagerOptions {
  readonly host: Host;
  /** The id of this broker, which is the controller. */
  readonly brokerId: number;
  /** A broker's inter-broker endpoint. */
  readonly endpointOf: (broker: BrokerImage) => BrokerEndpoint | null;
  /** The security of connections; plaintext if omitted. */
  readonly security?: LinkSecurity;
  /** The request timeout. */
  readonly timeoutMs: () => number;
  /**
   * Called when a broker's response has information that the controller's decisions
   * depend on.
   */
  readonly onNews: () => void;
  readonly logger: (line: string) => void;
}

const NONE: ReadonlySet<string> = new Set();

/** Manages the controller's channels to all other brokers. */
export class ChannelManager {
  readonly #options: ChannelManagerOptions;
  readonly #links = new Map<number, BrokerChannel>();
  /** Brokers that cannot use their replica, by `index topicId`. */
  readonly #lost = new Map<string, Set<number>>();
  /** Whether each broker ran kq when it was last registered. */
  readonly #kinds = new Map<number, boolean>();
  #epoch = -1;
  #now: ControlState | null = null;
  /** The state to send to kq brokers, which read everything else from the znodes. */
  #nowForKq: ControlState | null = null;

  constructor(options: ChannelManagerOptions) {
    this.#options = options;
  }

  /** Records the registered brokers. */
  meet({ brokers }: ClusterImage): void {
    for (const { id, isKq } of brokers.values()) {
      this.#kinds.set(id, isKq === true);
    }
  }

  /** Sends every other broker the state that it has not acknowledged yet. */
  publish(
    epoch: number,
    image: ClusterImage,
    deletedTopics: readonly string[],
  ): void {
    if (epoch !== this.#epoch) this.close();
    this.#epoch = epoch;
    this.meet(image);
    const now = this.#controlState(image, deletedTopics);
    if (now !== this.#now || this.#nowForKq === null) {
      // If no broker depends on control requests, a topic is deleted before one could
      // arrive.
      this.#nowForKq = this.#isMixed ? now : { image, deleted: NONE };
    }
    this.#now = now;
    for (const [id, { broker }] of this.#links) {
      if (image.brokers.get(id)?.epoch !== broker.epoch) this.#leave(id);
    }
    for (const broker of image.brokers.values()) {
      if (broker.id === this.#options.brokerId) continue;
      this.#channelTo(broker).publish(
        broker.isKq === true ? this.#nowForKq : now,
      );
    }
  }

  /** The live brokers that have reported their replica as unusable. */
  lostBy({ topicId }: TopicImage, index: number): readonly number[] {
    return [...this.#lost.get(`${index} ${topicId}`) ?? []];
  }

  /**
   * Whether all brokers that depend on control requests have deleted their data of a
   * topic that is being deleted. kq brokers see the deletion in the znodes.
   */
  isGone({ name, partitions }: TopicImage, { brokers }: ClusterImage): boolean {
    if (!this.#isMixed) return true;
    const others = [...this.#links.values()].filter(({ broker }) =>
      broker.isKq !== true
    );
    // An offline broker that is not kq comes back with its data.
    return others.every(({ acknowledged }) =>
      acknowledged?.deleted.has(name) === true
    ) &&
      partitions.every(({ replicas }) =>
        replicas.every((id) => brokers.has(id) || this.#kinds.get(id) === true)
      );
  }

  /** Whether any broker, online or offline, depends on control requests. */
  get #isMixed(): boolean {
    return this.#kinds.values().some((isKq) => !isKq);
  }

  /** Requests the state of each replica from a broker that has lost a log directory. */
  askForReplicas(brokerId: number): void {
    this.#links.get(brokerId)?.askForReplicas();
  }

  /** Closes the channels at the end of the controller epoch. */
  close(): void {
    for (const id of [...this.#links.keys()]) this.#leave(id);
    this.#now = this.#nowForKq = null;
  }

  /** Returns the same object if nothing has changed. */
  #controlState(
    image: ClusterImage,
    deletedTopics: readonly string[],
  ): ControlState {
    const before = this.#now;
    const isSame = before !== null &&
      before.deleted.size === deletedTopics.length &&
      deletedTopics.every((name) => before.deleted.has(name));
    if (isSame && before.image === image) return before;
    return { image, deleted: isSame ? before.deleted : new Set(deletedTopics) };
  }

  #channelTo(broker: BrokerImage): BrokerChannel {
    const known = this.#links.get(broker.id);
    if (known !== undefined) return known;
    const { host, brokerId, endpointOf, security, timeoutMs, onNews, logger } =
      this.#options;
    const link = new BrokerChannel({
      host,
      controllerId: brokerId,
      controllerEpoch: this.#epoch,
      broker,
      endpointOf,
      security,
      timeoutMs,
      offlineOf: (topic, partition) => this.#offlineOf(topic, partition),
      onReplica: (result) => this.#replicaSaid(broker.id, result),
      // A topic deletion has been waiting for this acknowledgement.
      onAcknowledged: ({ deleted }) => {
        if (deleted.size > 0) onNews();
      },
      logger,
    });
    this.#links.set(broker.id, link);
    return link;
  }

  #offlineOf(topic: TopicImage, { index, replicas }: PartitionImage): number[] {
    const lost = this.lostBy(topic, index);
    return replicas.filter((id) =>
      lost.includes(id) || this.#now?.image.brokers.has(id) === false
    );
  }

  #replicaSaid(
    brokerId: number,
    { topicId, index, isUsable }: ReplicaResult,
  ): void {
    const key = `${index} ${topicId}`;
    const lost = this.#lost.get(key);
    if (isUsable === (lost?.has(brokerId) !== true)) return;
    if (isUsable) lost?.delete(brokerId);
    else if (lost === undefined) this.#lost.set(key, new Set([brokerId]));
    else lost.add(brokerId);
    this.#options.onNews();
  }

  #leave(brokerId: number): void {
    this.#links.get(brokerId)?.close();
    this.#links.delete(brokerId);
    for (const lost of this.#lost.values()) lost.delete(brokerId);
  }
}
