// Maps source topics to mirror topics: creates missing ones, adds partitions,
// updates settings, and rejects a cycle or a topic that mirrors a different source.

import { asError } from "../../client/client_error.ts";
import type { TopicMetadata } from "../../client/metadata.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import {
  canKeepOffsets,
  type MirrorState,
  mirrorStateOf,
  NOT_MIRRORED,
  setMirrorState,
  sourceOf,
  sourceText,
} from "./sink/mirror_calls.ts";
import {
  copyReplicas,
  newCopy,
  replicaCountOf,
  syncSettings,
  targetDefaults,
} from "./topic_sync.ts";
import { intervalMs } from "./flow_config.ts";
import type { FlowLog } from "./flow_log.ts";
import { StateStore } from "./state_store.ts";
import { type FlowClients, mapAtOnce } from "./clients.ts";
import { OWN_PREFIX } from "./names.ts";
import { mapIn } from "./offsets/offset_map.ts";
import { Resumption } from "./sink/resumption.ts";
import {
  maxBatchBytes,
  retentionWarning,
  settingRemedy,
} from "./topic_settings.ts";
import type { TopicMapping } from "./partition.ts";
import {
  DivergedError,
  Promoted,
  StaleState,
  TopicStoppedError,
} from "./topic_errors.ts";
import {
  knownNames,
  knownTopic,
  refresh,
  spansOf,
} from "../../client/topic_lookups.ts";
import { isSameTopic, mayBeSameTopic } from "../transfer/topic_identity.ts";
import { throwFirst } from "../../client/results.ts";
import { describe, type Described } from "../inventory/topics.ts";
import { orThrow } from "../inventory/read_errors.ts";
import type { Flow } from "./flows.ts";
import { createInternalTopics } from "../../client/admin/internal_topics.ts";
import { MirroredTopic } from "./mirrored_topic.ts";
import { followsStartOffset } from "./start_offsets.ts";
import { INFO } from "../../platform/logging/logger.ts";

/** Maps the topics of one shard. */
export class TopicMapper {
  readonly #clients: FlowClients;
  readonly #store: StateStore;
  readonly #log: FlowLog;
  readonly #existedRecently: (name: string) => boolean;
  /** Topics whose mirror topics were created, but are not being mirrored yet. */
  readonly #made = new Set<string>();

  constructor(
    clients: FlowClients,
    store: StateStore,
    log: FlowLog,
    existedRecently: (name: string) => boolean = () => false,
  ) {
    this.#existedRecently = existedRecently;
    this.#clients = clients;
    this.#store = store;
    this.#log = log;
  }

  /** In the order of the topics. */
  async mapTopics(
    topics: readonly string[],
  ): Promise<(TopicMapping | Error)[]> {
    const { source, target, flow } = this.#clients;
    const names = topics.map((topic) => flow.names.copyOf(topic));
    await Promise.all([
      refresh(source, topics),
      refresh(target, names),
      this.#store.read(),
    ]);
    const originals = (await describe(source, topics)).map((each) =>
      this.#screened(each)
    );
    const failures = await this.#makeMissing(
      originals.filter((each): each is Described => !(each instanceof Error)),
    );
    const copies = await describe(target, names);
    const resumption = new Resumption(this.#clients, this.#store);
    return await mapAtOnce(originals, async (found, index) => {
      try {
        const original = orThrow(found);
        const copy = copies[index] ?? failures.get(names[index]) ??
          new StaleState("its mirror topic is being created");
        return await this.#mapTopic(
          original,
          orThrow(copy),
          resumption,
        );
      } catch (error) {
        return asError(error);
      }
    });
  }

  /** Mirroring has started: from now on, records that the source deletes too early count as missed. */
  begun(topic: string): void {
    this.#made.delete(topic);
  }

  #screened(original: Described | Error | null): Described | Error {
    if (original === null) {
      return new StaleState("it was deleted at the source");
    }
    if (original instanceof Error) return original;
    const { source, target, flow: { names, back } } = this.#clients;
    const name = names.copyOf(original.name);
    if (
      knownTopic(target, name) === null &&
      this.#store.wasPromoted(original.name) && this.#existedRecently(name)
    ) {
      return new Promoted(
        "its promoted topic was deleted, and will be mirrored again unless it is recreated now",
      );
    }
    if (name !== original.name) return original;
    if (
      back.config.enabled && back.names.keepsNames &&
      back.names.choosesTopic(original.name)
    ) {
      return loop("both directions choose it");
    }
    const [here, there] = [source, target].map(({ cluster: { metadata } }) =>
      new Set([...metadata.nodes.values()].map(formatAddress))
    );
    return here.isDisjointFrom(there)
      ? original
      : loop("source and target are one cluster");
  }

  /** The replication factors of new mirror topics, by those of their source topics. */
  async #replicationFactors(
    originals: readonly Described[],
  ): Promise<Map<number, number | undefined>> {
    const { names, config } = this.#clients.flow;
    const factors = new Map<number, number | undefined>();
    for (const [count, [first]] of Map.groupBy(originals, replicaCountOf)) {
      const name = names.copyOf(first.name);
      const factor = await copyReplicas(this.#clients, name, first);
      factors.set(count, factor);
      if (factor === count || config["replication.factor"] !== null) continue;
      this.#log.noteOnce(
        `new mirror topics get a replication factor of ${factor} instead of ${count}, because the target accepts no more now; if a broker is offline, raise it later with kq topic alter --replication-factor`,
      );
    }
    return factors;
  }

  /** @returns The errors, by mirror topic name. */
  async #makeMissing(
    originals: readonly Described[],
  ): Promise<Map<string, Error>> {
    const { target, flow: { names } } = this.#clients;
    const missing = originals.filter(({ name }) =>
      knownTopic(target, names.copyOf(name)) === null
    );
    const failures = new Map<string, Error>();
    if (missing.length === 0) return failures;
    const usual = await targetDefaults(this.#clients);
    const keeps = await this.#keepsOffsets();
    const factors = await this.#replicationFactors(missing);
    const wanted = missing.map((original) =>
      newCopy(
        this.#clients,
        {
          name: names.copyOf(original.name),
          replicationFactor: factors.get(replicaCountOf(original)),
        },
        original,
        usual,
        keeps ? this.#mirrorStateFor(original) : NOT_MIRRORED,
      )
    );
    const results = await createInternalTopics(target, wanted);
    for (const [index, { name, error }] of results.entries()) {
      if (error === null) await this.#forget(missing[index].name);
      else if (error.errorName !== "TOPIC_ALREADY_EXISTS") {
        failures.set(
          name,
          error.retriable ? error : new TopicStoppedError(
            `cannot create ${name} at the target: ${error.message}` +
              settingRemedy(error, Object.keys(wanted[index].configs ?? {})),
          ),
        );
      }
    }
    await refresh(target, wanted.map(({ name }) => name));
    return failures;
  }

  /** Drops the stored entries of a mirror topic that no longer exists. */
  async #forget(topic: string): Promise<void> {
    this.#made.add(topic);
    await this.#store.changeNote(topic, { missed: undefined });
    await this.#store.clearPromotion(topic);
  }

  async #keepsOffsets(): Promise<boolean> {
    return this.#clients.flow.config["keep.offsets"] &&
      await canKeepOffsets(this.#clients.target);
  }

  #mirrorStateFor(original: TopicMetadata): MirrorState {
    return {
      state: "copy",
      source: sourceText(this.#clients.flow.source.alias, original),
    };
  }

  async #mapTopic(
    original: Described,
    copy: Described,
    resumption: Resumption,
  ): Promise<TopicMapping> {
    const { target, flow } = this.#clients;
    const partitionCount = original.partitions.length;
    const mapping = {
      topic: original.name,
      topicId: original.topicId,
      partitionCount,
      copy: copy.name,
      copyId: copy.topicId,
      mirrorSource: null,
      maxBatchBytes: maxBatchBytes(copy.settings),
      isNew: this.#made.has(original.name),
      unwritable: unwritablePartitions(copy),
    };
    const mirrored = new MirroredTopic(
      this.#clients,
      this.#store,
      original.name,
      original,
      copy,
    );
    // Only all partitions together show where a topic starts, and that it has no foreign records.
    const [failure] = mapping.unwritable.values();
    if (failure !== undefined && (mapping.isNew || !mirrored.isCopied)) {
      throw failure;
    }
    await this.#checkState(mirrored);
    const found = mirrored.mirrorState;
    const mirrorSource = found.state !== "none"
      ? this.#checked(found, mapping)
      : mapping.isNew || mirrored.isCopied
      ? null
      : await this.#adopt(original, copy);
    if (mirrorSource === null && !mapping.isNew) {
      // A topic that is not a mirror topic is rejected before anything in it is changed.
      await resumption.mapsOf({
        ...mapping,
        partitionCount: Math.min(partitionCount, copy.partitions.length),
      });
    }
    if (copy.partitions.length < partitionCount) {
      throwFirst(
        await target.createPartitions([{ name: copy.name, partitionCount }]),
      );
      await refresh(target, [copy.name]);
    }
    if (copy.partitions.length > partitionCount) {
      this.#log.noteOnce(
        `${original.name}: ${surplusPartitions(flow, original, copy)}`,
      );
    }
    if (
      mapping.isNew || intervalMs(flow.config, "sync.topic.configs") !== null
    ) {
      // Records do not wait for this; a failure is reported at the next settings sync.
      await syncSettings(
        this.#clients,
        original.settings,
        copy,
        mirrorSource === null ? "translated" : "exact",
        mapping.isNew ||
          (found.state === "none" && failure === undefined &&
            await this.#isEmpty(copy)),
      ).catch(() => {});
    }
    if (flow.config["use.defaults.from"] !== "source") {
      const warning = retentionWarning(
        flow,
        original.name,
        original.settings,
        copy.settings,
      );
      if (warning !== null) this.#log.noteOnce(warning);
    }
    const followsStart = followsStartOffset(
      flow,
      original.name,
      original.settings,
      copy.settings,
    );
    if (
      followsStart && !flow.names.choosesStartOffset(original.name)
    ) {
      this.#log.noteOnce(
        `${original.name} is a repartition topic, so its purges are repeated on ${flow.target.alias}`,
        INFO,
      );
    }
    return { ...mapping, mirrorSource, followsStart };
  }

  /** Also completes the state store after a command that was interrupted, or ran with an older release. */
  async #checkState(mirrored: MirroredTopic): Promise<void> {
    const { state, topic, copyName } = mirrored;
    if (state === "mirroring") await this.#store.clearPromotion(topic);
    if (mirrored.allows("mirror")) return;
    if (state === "promoted") await this.#store.notePromoted([topic]);
    throw state === "recreated"
      ? new Promoted(
        `${copyName} was recreated after its promotion; to mirror it again, delete it at the target`,
      )
      : new Promoted();
  }

  #checked(mirrorState: MirrorState, mapping: TopicMapping): string {
    const { alias, topic, topicId } = sourceOf(mirrorState);
    if (alias !== this.#clients.flow.source.alias || topic !== mapping.topic) {
      throw new TopicStoppedError(
        `${mapping.copy} at the target is the mirror topic of ${topic} at ` +
          `${alias}; delete it there, or leave the topic out`,
      );
    }
    if (!mayBeSameTopic(topicId, mapping.topicId)) {
      throw new DivergedError("it was recreated at the source", mapping.copy);
    }
    return mirrorState.source;
  }

  /** An ordinary topic that is empty becomes a mirror topic with its source's offsets. */
  async #adopt(original: Described, copy: Described): Promise<string | null> {
    if (await this.#comesFrom(original, copy)) {
      throw loop("it is itself the mirror topic of that topic at the target");
    }
    if (!await this.#isEmpty(copy) || !await this.#keepsOffsets()) return null;
    const mirrorState = this.#mirrorStateFor(original);
    await setMirrorState(this.#clients.target, copy.name, mirrorState);
    return mirrorState.source;
  }

  async #isEmpty({ partitions }: Described): Promise<boolean> {
    return (await spansOf(this.#clients.target, partitions)).every(({ end }) =>
      end === 0
    );
  }

  /** Whether a mirror in the other direction, from any config file, writes to the source topic. */
  async #comesFrom(original: Described, copy: Described): Promise<boolean> {
    const { source, target } = this.#clients;
    if (original.name !== copy.name) return false;
    const { topicId } = sourceOf(mirrorStateOf(original.settings));
    if (topicId !== undefined && isSameTopic(topicId, copy.topicId)) {
      return true;
    }
    for (const name of knownNames(source)) {
      if (!name.startsWith(OWN_PREFIX)) continue;
      const store = new StateStore(source, name, this.#store.place.partition);
      await store.read();
      const origin = mapIn(store, { topic: copy.name, partition: 0 })?.origin;
      if (
        origin?.sourceId === copy.topicId &&
        origin.clusterId === target.cluster.metadata.clusterId
      ) return true;
    }
    return false;
  }
}

/** The warning for a mirror topic with more partitions than its source. */
export function surplusPartitions(
  { source, target }: Flow,
  original: Described,
  copy: Described,
): string {
  return `${copy.partitions.length} partitions on ${target.alias} and ${original.partitions.length} on ` +
    `${source.alias}, so keys will move to other partitions; delete ${copy.name} on ${target.alias}, ` +
    "and the mirror recreates it";
}

/** A partition that cannot accept records now is left out, so that it does not block others. */
function unwritablePartitions(copy: Described): Map<number, Error> {
  const least = Number(copy.settings.all.get("min.insync.replicas") ?? 1);
  return new Map(
    copy.partitions.filter(({ leader, isr, replicas }) =>
      leader < 0 || isr.length < Math.min(least, replicas.length)
    ).map(({ partition, leader }) => [
      partition,
      new StaleState(
        `partition ${partition} of its mirror topic has ` +
          `${leader < 0 ? "no leader" : "too few replicas in sync"}`,
      ),
    ]),
  );
}

function loop(why: string): TopicStoppedError {
  return new TopicStoppedError(
    `it would be mirrored in a loop: ${why}, and mirror topics keep their ` +
      "names; leave it out of one flow, or use DefaultReplicationPolicy",
  );
}
