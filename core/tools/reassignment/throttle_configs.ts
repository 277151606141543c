// Sets and removes throttles from the client: on Apache Kafka, whose controller does not do it,
// and for log directories. The calculation is the controller's (`decide_throttle.ts`); this
// file reads the settings, writes the difference, and prints the rates that changed.
//
// Source: Kafka documentation, "Limiting Bandwidth Usage during Data Migration".

import type { CommandContext } from "../cli/command.ts";
import { formatBytes } from "../cli/expressions/rate_expression.ts";
import type { Admin } from "../../client/admin.ts";
import {
  type ConfigChange,
  ConfigResourceType,
  ConfigSource,
} from "../../client/admin/types.ts";
import { asError } from "../../client/client_error.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import {
  brokerEntity,
  type Configs,
  DIRECTORY_RATE_KEY,
  endThrottle,
  entitiesOf,
  entriesOf,
  inferNote,
  keyOf,
  NO_THROTTLES,
  type NotedRate,
  rateKey,
  replicasKey,
  setDirectoryRate,
  setThrottle,
  SIDES,
  throttledOf,
  type ThrottledReplica,
  topicEntity,
} from "../../replication/controller/reassignment/decide_throttle.ts";
import {
  type ConfigEntity,
  configPath,
} from "../../replication/metadata/znode_layout.ts";
import type { ThrottledMove } from "./throttle.ts";
import { ReplacedRates, withEarlierRate } from "./replaced_rates.ts";
import { assignedReplicas } from "./replica_directories.ts";
import { nameList } from "../cli/item_errors.ts";

const LIST_KEYS = SIDES.map(replicasKey);
const RATE_KEYS = [...SIDES.map(rateKey), DIRECTORY_RATE_KEY];

/** How to remove throttles whose origin kq cannot know. */
export const THROTTLE_REMEDY =
  "kq doctor --only throttles prints the commands that remove it";

export class ThrottleConfigs {
  readonly #replaced = new ReplacedRates();
  /** The list entries that this command has added, by `keyOf`. */
  readonly #added = new Set<string>();
  /** The brokers that had reassignments before this command started any. */
  #movingBrokers: ReadonlySet<number> | undefined;
  readonly #context: CommandContext;
  readonly #admin: Admin;

  constructor(context: CommandContext, admin: Admin) {
    this.#context = context;
    this.#admin = admin;
  }

  /**
   * Throttles the replication of reassignments that are about to start.
   *
   * @param isDetached This command will not restore the rates, so it raises none that other partitions use.
   */
  async set(
    moves: readonly ThrottledMove[],
    bytesPerSecond: number,
    isDetached: boolean = false,
  ): Promise<void> {
    const replicas = moves.flatMap(({ topic, partition, sources, targets }) =>
      throttledOf(topic, {
        index: partition,
        replicas: [...sources, ...targets],
        addingReplicas: targets,
        removingReplicas: [],
        isr: sources,
      })
    );
    // An offline broker cannot be configured, and replacing it is a common reason to reassign.
    const online = (await this.#brokerIds()).map(String);
    const entities = entitiesOf(replicas).filter(({ kind, name }) =>
      kind === "topics" || online.includes(name)
    );
    const before = await this.#read(entities);
    const value = String(Math.floor(bytesPerSecond));
    const { note, configs } = setThrottle(
      NO_THROTTLES,
      { replicas, value },
      before,
    );
    for (const each of note.replicas) {
      if (!each.isOthers) this.#added.add(keyOf(each));
    }
    const moving = this.#movingBrokers ??= new Set(
      (await this.#admin.listPartitionReassignments()).flatMap(({ replicas }) =>
        replicas
      ),
    );
    const raised = note.rates.filter((rate) =>
      isDetached && !moving.has(rate.brokerId) && rate.before !== null &&
      Number(rate.before) < Number(value)
    );
    const kept = await this.#usedByOthers(raised, moves);
    let after = configs;
    for (
      const rate of note.rates.filter(({ brokerId }) =>
        online.includes(`${brokerId}`)
      )
    ) {
      const { brokerId, side } = rate;
      const replaced = {
        brokerId,
        key: rateKey(side),
        before: rate.before ?? undefined,
        value,
        wasMoving: moving.has(brokerId),
      };
      if (!kept.includes(rate)) {
        this.#replaced.remember(replaced);
        continue;
      }
      after = withEarlierRate(before, after, replaced);
      this.#context.note(
        `warning: broker ${brokerId} keeps its ${replaced.key} of ${
          formatBytes(Number(rate.before))
        }/s, which other partitions use; ` +
          `to raise it, run kq config set broker ${brokerId} ${replaced.key}=${value}`,
      );
    }
    await this.#write(entities, before, after);
  }

  /** Prints how to restore the earlier rates that this command could not restore. */
  noteReplacedRates(): void {
    for (const { brokerId, key, before } of this.#replaced.unrestored()) {
      this.#context.note(
        `to restore the earlier rate afterwards: kq config set broker ${brokerId} ${key}=${before}`,
      );
    }
  }

  /** Removes the throttles of completed reassignments from or to these brokers, whose plan is not known. */
  async clearCompleted(brokerIds: readonly number[]): Promise<void> {
    const listed = await this.#listedReplicas(brokerIds);
    const assigned = await assignedReplicas(this.#admin, listed);
    if (assigned.size === 0) return;
    const moving = new Set(
      (await this.#admin.listPartitionReassignments()).map(partitionKey),
    );
    // A throttle that the operator wants to keep does not list a replica that is gone.
    const completed = [...Map.groupBy(listed, partitionKey)].filter((
      [key, entries],
    ) =>
      !moving.has(key) && entries.some(({ brokerId }) =>
        brokerIds.includes(brokerId)
      ) &&
      entries.some(({ brokerId }) =>
        assigned.get(key)?.includes(brokerId) === false
      )
    );
    await this.clear(completed.map(([, [entry]]) => entry), "if-listed");
  }

  /**
   * Warns of throttled followers whose partitions are not being reassigned. It removes nothing,
   * because the operator's own throttle looks the same as one that a killed command has left.
   *
   * @param isRelevant Whether the command would have throttled this follower.
   */
  async warnOfLeftovers(
    isRelevant: (follower: ThrottledReplica) => boolean,
  ): Promise<void> {
    const listed = (await this.#listedReplicas([])).filter((each) =>
      each.side === "follower" && isRelevant(each)
    );
    if (listed.length === 0) return;
    const idle = new Set(listed.map(partitionKey)).difference(
      new Set(
        (await this.#admin.listPartitionReassignments()).map(partitionKey),
      ),
    );
    if (idle.size === 0) return;
    this.#context.note(
      `warning: a replication throttle remains on ${
        nameList([...idle])
      }; if an earlier run left it, ${THROTTLE_REMEDY}`,
    );
  }

  /**
   * Removes the throttles of partitions that are no longer being reassigned, and the rates
   * that no other partition needs.
   *
   * @param rates With `if-listed`, the rates stay unless a topic still lists one of these
   *   partitions as throttled, because kq's controller has restored the earlier rates.
   *   With `own`, only the list entries and rates that this command has set are removed.
   * @returns The brokers that are known to have no replication rate now.
   */
  async clear(
    partitions: readonly TopicPartition[],
    rates: "always" | "if-listed" | "own",
  ): Promise<number[]> {
    if (partitions.length === 0) return [];
    const admin = this.#admin;
    const keys = new Set(partitions.map(partitionKey));
    const topics = (await admin.listTopics({ includeInternal: true })).map((
      { name },
    ) => name);
    const brokerIds = await this.#brokerIds();
    const moving = (await admin.listPartitionReassignments()).filter((move) =>
      !keys.has(partitionKey(move))
    );
    const decide = (configs: Configs): Configs => {
      const note = inferNote({ topics, brokerIds, moving }, configs);
      const ended = note.replicas.filter((each) =>
        keys.has(partitionKey(each)) &&
        (rates !== "own" || this.#added.has(keyOf(each)))
      );
      const removable = note.rates.filter(({ brokerId, side }) =>
        rates !== "own" || this.#replaced.has(brokerId, rateKey(side))
      );
      return endThrottle({ ...note, rates: removable }, ended, configs).configs;
    };
    // Topics come first, so that an unreachable broker leaves no replica throttled.
    const lists = await this.#read(topics.map(topicEntity));
    const released = decide(lists);
    await this.#write(topics.map(topicEntity), lists, released);
    if (rates === "if-listed" && released.size + this.#replaced.size === 0) {
      return [];
    }
    const brokers = brokerIds.map(brokerEntity);
    const before = await this.#read(brokers);
    const busy = new Set(moving.flatMap(({ replicas }) => replicas));
    const after = this.#replaced.restore(
      before,
      decide(new Map([...lists, ...before])),
      ({ brokerId, key }) => key !== DIRECTORY_RATE_KEY && !busy.has(brokerId),
    );
    await this.#write(brokers, before, after);
    return brokerIds.filter((id) => {
      const path = configPath(brokerEntity(id));
      const config = after.get(path) ?? before.get(path);
      if (config === undefined) return false;
      if (!SIDES.some((side) => config.has(rateKey(side)))) return true;
      this.#context.note(
        `broker ${id} keeps its throttle rates, which were set earlier or which other partitions use`,
      );
      return false;
    });
  }

  /** Limits the moves between the log directories of these brokers. */
  async setDirectories(
    brokerIds: readonly number[],
    bytesPerSecond: number,
  ): Promise<void> {
    const brokers = brokerIds.map(brokerEntity);
    const before = await this.#read(brokers);
    const value = String(Math.floor(bytesPerSecond));
    const moving = await this.#movingDirectories(brokerIds, []);
    for (const brokerId of brokerIds) {
      const key = DIRECTORY_RATE_KEY;
      this.#replaced.remember({
        brokerId,
        key,
        value,
        before: before.get(configPath(brokerEntity(brokerId)))?.get(key),
        wasMoving: moving.includes(brokerId),
      });
    }
    await this.#write(
      brokers,
      before,
      setDirectoryRate(brokerIds, value, before),
    );
  }

  /**
   * Removes that limit from the brokers that move no partitions other than `ended`.
   *
   * @returns The brokers that have no such limit now.
   */
  async clearDirectories(
    brokerIds: readonly number[],
    ended: readonly TopicPartition[],
  ): Promise<number[]> {
    if (brokerIds.length === 0) return [];
    const online = (await this.#brokerIds()).filter((id) =>
      brokerIds.includes(id)
    );
    const before = await this.#read(online.map(brokerEntity));
    const limited = online.filter((id) =>
      before.get(configPath(brokerEntity(id)))?.has(DIRECTORY_RATE_KEY)
    );
    if (limited.length === 0) return online;
    const busy = await this.#movingDirectories(limited, ended);
    for (const id of busy) {
      this.#context.note(
        `broker ${id} keeps ${DIRECTORY_RATE_KEY} for its other moves`,
      );
    }
    const idle = online.filter((id) => !busy.includes(id));
    await this.#write(
      idle.map(brokerEntity),
      before,
      this.#replaced.restore(
        before,
        setDirectoryRate(idle, null, before),
        ({ brokerId, key }) =>
          key === DIRECTORY_RATE_KEY && idle.includes(brokerId),
      ),
    );
    return idle;
  }

  /** The rates that throttle partitions other than `own`. */
  async #usedByOthers(
    rates: readonly NotedRate[],
    own: readonly TopicPartition[],
  ): Promise<NotedRate[]> {
    if (rates.length === 0) return [];
    const keys = new Set(own.map(partitionKey));
    const others =
      (await this.#listedReplicas(rates.map(({ brokerId }) => brokerId)))
        .filter((each) => !keys.has(partitionKey(each)));
    return rates.filter((rate) =>
      others.some(({ brokerId, side }) =>
        brokerId === rate.brokerId && side === rate.side
      )
    );
  }

  /** The throttled replicas of all topics. A wildcard stands for `brokerIds`. */
  async #listedReplicas(
    brokerIds: readonly number[],
  ): Promise<readonly ThrottledReplica[]> {
    const topics = (await this.#admin.listTopics({ includeInternal: true }))
      .map(({ name }) => name);
    return inferNote(
      { topics, brokerIds, moving: [] },
      await this.#read(topics.map(topicEntity)),
    ).replicas;
  }

  /** The brokers that may be moving partitions other than `ended` between their log directories. */
  async #movingDirectories(
    brokers: readonly number[],
    ended: readonly TopicPartition[],
  ): Promise<number[]> {
    if (brokers.length === 0) return [];
    const keys = new Set(ended.map(partitionKey));
    return (await this.#admin.describeLogDirs({ brokers }))
      .filter(({ error, directories }) =>
        error !== null ||
        directories.flatMap(({ replicas }) => replicas).some((each) =>
          each.isFuture && !keys.has(partitionKey(each))
        )
      ).map(({ brokerId }) => brokerId);
  }

  async #brokerIds(): Promise<number[]> {
    const { nodes } = await this.#admin.describeCluster();
    return nodes.map(({ id }) => id).sort((a, b) => a - b);
  }

  /** Omits the entities that cannot be described. */
  async #read(entities: readonly ConfigEntity[]): Promise<Configs> {
    if (entities.length === 0) return new Map();
    const described = await this.#admin.describeConfigs(
      entities.map(resourceOf),
      { keys: [...LIST_KEYS, ...RATE_KEYS] },
    );
    return new Map(
      described.filter(({ error }) => error === null).map(
        ({ resource, entries }) => {
          const isTopic = resource.type === ConfigResourceType.topic;
          const own = isTopic
            ? ConfigSource.dynamicTopic
            : ConfigSource.dynamicBroker;
          return [
            configPath({
              kind: isTopic ? "topics" : "brokers",
              name: resource.name,
            }),
            new Map(
              entries.filter(({ source, value }) => source === own && value)
                .map(({ name, value }) => [name, value!]),
            ),
          ];
        },
      ),
    );
  }

  async #write(
    entities: readonly ConfigEntity[],
    before: Configs,
    after: Configs,
  ): Promise<void> {
    const lines: string[] = [];
    const requests = entities.filter((entity) => after.has(configPath(entity)))
      .map((entity) => {
        const path = configPath(entity);
        const changes = [...LIST_KEYS, ...RATE_KEYS].flatMap((name) => {
          const old = before.get(path)?.get(name);
          const value = after.get(path)!.get(name);
          if (old === value) return [];
          if (entity.kind === "brokers") {
            lines.push(`broker ${entity.name}: ${rateText(name, old, value)}`);
          }
          return changeOf(name, old, value);
        });
        return { resource: resourceOf(entity), changes };
      }).filter(({ changes }) => changes.length > 0);
    if (requests.length === 0) return;
    for (
      const { error } of await this.#admin.incrementalAlterConfigs(requests)
    ) {
      if (error !== null) throw error;
    }
    for (const line of lines) this.#context.note(line);
  }
}

/** Turns a failed removal into an item for `reportItems`, so that the command can finish. */
export function clearingFailures(
  clearing: Promise<unknown>,
): Promise<{ name: string; error: Error }[]> {
  return clearing.then(() => [], (error) => [{
    name: "cannot remove the replication throttles; check the " +
      `*.replication.throttled.* and ${DIRECTORY_RATE_KEY} settings`,
    error: asError(error),
  }]);
}

/** The throttled followers, by topic: `P:B` each, or `*`. */
export async function throttledReplicas(
  admin: Admin,
  topics: readonly string[],
): Promise<Map<string, readonly string[]>> {
  const described = await admin.describeConfigs(
    topics.map(topicEntity).map(resourceOf),
    { keys: [replicasKey("follower")] },
  );
  return new Map(described.map(({ resource, entries }) => [
    resource.name,
    entries.flatMap(({ value }) => entriesOf(value ?? "")),
  ]));
}

function resourceOf({ kind, name }: ConfigEntity) {
  return {
    type: ConfigResourceType[kind === "topics" ? "topic" : "broker"],
    name,
  };
}

/** Lists change by entry, which keeps the entries that another command adds meanwhile. */
function changeOf(
  name: string,
  old: string | undefined,
  value: string | undefined,
): ConfigChange {
  if (value === undefined) return { name, operation: "delete", value: null };
  if (RATE_KEYS.includes(name)) return { name, operation: "set", value };
  const before = new Set(entriesOf(old ?? ""));
  const after = new Set(entriesOf(value));
  return {
    name,
    operation: after.size > before.size ? "append" : "subtract",
    value: [...after.symmetricDifference(before)].join(","),
  };
}

function rateText(
  name: string,
  old: string | undefined,
  value: string | undefined,
): string {
  const shown = (rate: string): string => `${formatBytes(Number(rate))}/s`;
  return (value === undefined
    ? `removed ${name}`
    : `set ${name} to ${shown(value)}`) +
    (old === undefined ? "" : ` (was ${shown(old)})`);
}
