// The admin znodes through which the tools of Kafka 0.8 to 2.8 request reassignments
// and preferred leader elections. These tools talk only to the coordinator and send no
// Kafka requests.
//
//   /admin/reassign_partitions          each partition stays in it until it has moved
//   /admin/preferred_replica_election   is deleted when the leaders are elected
//
// If a partition is reassigned differently in the meantime, it is removed from the
// znode: the latest request wins.
//
// Source: Kafka documentation 2.8, "Expanding your cluster"; KIP-455.

import type {
  ZnodeClient,
  ZnodeWatcher,
} from "../../../platform/coordination/znode_client.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { isZkError } from "../../../platform/wire/zookeeper/errors.ts";
import {
  type ClusterImage,
  type PartitionImage,
  partitionOf,
} from "../../metadata/cluster_image.ts";
import { decidePreferred } from "../election/preferred_leaders.ts";
import type { PartitionChange } from "../election/decide_changes.ts";
import { isReassigning, type ReassignmentStep } from "./decide_reassignment.ts";
import { targetOf } from "../../metadata/reassigning_replicas.ts";
import { decideStep } from "./reassignment_admin.ts";
import { writeMoves } from "./reassignment_writes.ts";
import type { ControllerEpoch } from "../fenced_writes.ts";
import {
  encodeReassignment,
  parseElection,
  parseReassignment,
  PREFERRED_ELECTION,
  REASSIGN_PARTITIONS,
  type ReassignedPartition,
} from "./admin_znode_layout.ts";
import { LayoutError } from "../../metadata/znode_layout.ts";
import type { Handovers } from "../election/handovers.ts";
import { brokersInMaintenance } from "../../metadata/maintenance.ts";

interface ToolNotesOptions {
  readonly znodes: ZnodeClient;
  readonly handovers: Handovers;
  readonly logger: (line: string) => void;
}

/**
 * Executes the reassignments and preferred leader elections that old tools request
 * through znodes.
 */
export class AdminZnodes {
  readonly #options: ToolNotesOptions;
  /** The zxid of the reassignment znode when all its reassignments had been started. */
  #begunZxid = -1n;

  constructor(options: ToolNotesOptions) {
    this.#options = options;
  }

  /**
   * Starts the reassignments in a new znode, and removes the completed ones from it.
   *
   * @throws {ZkError} As `writeMoves`: the image is stale.
   */
  async move(
    image: ClusterImage,
    controllerEpoch: ControllerEpoch,
    watch: ZnodeWatcher,
  ): Promise<void> {
    const { znodes } = this.#options;
    const note = await this.#read(
      REASSIGN_PARTITIONS,
      parseReassignment,
      watch,
    );
    if (note === null) return;
    const isNew = note.mzxid !== this.#begunZxid;
    const steps = new Map<string, ReassignmentStep[]>();
    const rest = note.content.filter((wanted) => {
      const found = partitionOf(image, wanted.topic, wanted.partition);
      const isOnItsWay = found !== null && isSame(targetOf(found), wanted);
      if (isOnItsWay || !isNew) return isOnItsWay && isReassigning(found);
      const step = this.#begin(found, wanted, image);
      if (step === null) return false;
      steps.set(wanted.topic, [...steps.get(wanted.topic) ?? [], step]);
      return true;
    });
    const unprepared = [...steps].flatMap(([name, each]) =>
      each.filter((step) => !this.#options.handovers.isReady(name, step))
    );
    // The leaders' responses trigger another pass.
    if (unprepared.length > 0) return;
    for (const [name, each] of steps) {
      // The topic was changed concurrently; the image that shows it triggers another
      // pass.
      if (!await writeMoves(znodes, { name, steps: each }, controllerEpoch)) {
        return;
      }
    }
    this.#begunZxid = note.mzxid;
    if (rest.length === note.content.length) return;
    if (rest.length === 0) {
      await znodes.delete(REASSIGN_PARTITIONS, note.version);
      return;
    }
    const data = encodeReassignment(rest);
    const stat = await znodes.set(REASSIGN_PARTITIONS, data, note.version);
    this.#begunZxid = stat.mzxid;
  }

  /** Runs the requested leader elections and deletes the znode. */
  async elect(
    image: ClusterImage,
    write: (changes: readonly PartitionChange[]) => Promise<void>,
    watch: ZnodeWatcher,
  ): Promise<void> {
    const note = await this.#read(PREFERRED_ELECTION, parseElection, watch);
    if (note === null) return;
    const asked = new Set(
      note.content.map(({ topic, partition }) => `${partition} ${topic}`),
    );
    const live = new Set(image.brokers.keys());
    const changes = decidePreferred(
      image,
      live.difference(brokersInMaintenance(image)),
    ).filter(({ topic, index }) => asked.has(`${index} ${topic}`));
    const ready = changes.filter((change) =>
      this.#options.handovers.isReady(change.topic, change)
    );
    await write(ready);
    if (ready.length < changes.length) return;
    await this.#options.znodes.delete(PREFERRED_ELECTION, note.version);
  }

  /** @returns `null` if it is rejected. */
  #begin(
    found: PartitionImage | null,
    { topic, partition, replicas }: ReassignedPartition,
    image: ClusterImage,
  ): ReassignmentStep | null {
    try {
      return decideStep(found, replicas, image);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.#options.logger(
        `Ignoring the reassignment of ${topic}-${partition} to ${replicas} ` +
          `requested in ${REASSIGN_PARTITIONS}: ${error.message}`,
      );
      return null;
    }
  }

  /** @returns `null` if the znode does not exist or cannot be parsed. */
  async #read<T>(
    path: string,
    parse: (path: string, data: Uint8Array) => T,
    watch: ZnodeWatcher,
  ) {
    const { znodes, logger } = this.#options;
    if (await znodes.exists(path, watch) === null) return null;
    try {
      const { data, stat } = await znodes.get(path);
      const { mzxid, version } = stat;
      return { content: parse(path, data), mzxid, version };
    } catch (error) {
      if (isZkError(error, "NO_NODE")) return null;
      if (!(error instanceof LayoutError)) throw error;
      logger(`Controller: ${error.message}`);
      return null;
    }
  }
}

function isSame(
  target: readonly number[],
  { replicas }: ReassignedPartition,
): boolean {
  return target.join() === replicas.join();
}
