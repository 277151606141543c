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
  /** Of this broker, which is the controller. */
  readonly brokerId: number;
  /** Where brokers reach each other. */
  readonly endpointOf: (broker: BrokerImage) => BrokerEndpoint | null;
  /** What connections begin with; plain ones if omitted. */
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
  /** Whether a broker is one of kq, as it was when it was last there. */
  readonly #kinds = new Map<number, boolean>();
  #epoch = -1;
  #now: ControlState | null = null;
  /** What those of kq are to know: they follow all else in the znodes. */
  #nowForKq: ControlState | null = null;

  constructor(options: ChannelManagerOptions) {
    this.#options = options;
  }

  /** Takes note of who is there. */
  meet({ brokers }: ClusterImage): void {
    for (const { id, isKq } of brokers.values()) {
      this.#kinds.set(id, isKq === true);
    }
  }

  /** Tells every other broker what it does not know yet. */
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
      // Where nobody waits for a word, a topic is gone before one is heard.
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

  /** Brokers that live, but have said that they cannot use their replica. */
  lostBy({ topicId }: TopicImage, index: number): readonly number[] {
    return [...this.#lost.get(`${index} ${topicId}`) ?? []];
  }

  /**
   * Whether no broker has data of a topic that is being deleted, as far as they wait
   * for the controller's word: those of kq see by the znodes that it is gone.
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

  /** Whether there are brokers that wait for the controller's word, here or away. */
  get #isMixed(): boolean {
    return this.#kinds.values().some((isKq) => !isKq);
  }

  /** A broker has lost a log directory: it is asked for each of its replicas. */
  askForReplicas(brokerId: number): void {
    this.#links.get(brokerId)?.askForReplicas();
  }

  /** Closes the channels at the end of the controller epoch. */
  close(): void {
    for (const id of [...this.#links.keys()]) this.#leave(id);
    this.#now = this.#nowForKq = null;
  }

  /** The same object where nothing has changed. */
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
      // A topic that is being deleted has waited for that.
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
