// Reads config overrides from znodes. Each change is announced by a sequential znode
// under /config/changes, so that brokers need no watch per config.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { ConfigOverrides } from "./cluster_image.ts";
import { groupIdOf } from "./group_entity.ts";
import type { ImageDraft } from "./image_draft.ts";
import {
  CONFIG_CHANGE_PREFIX,
  CONFIG_CHANGES,
  type ConfigEntity,
  configPath,
  DEFAULT_ENTITY,
  parseConfig,
  parseConfigChange,
} from "./znode_layout.ts";

const NONE: ConfigOverrides = new Map();

/** The sequence number of a change notification; -1 for any other name. */
export function changeNumber(name: string): number {
  if (!name.startsWith(CONFIG_CHANGE_PREFIX)) return -1;
  const number = Number(name.slice(CONFIG_CHANGE_PREFIX.length));
  return Number.isSafeInteger(number) ? number : -1;
}

/** The overrides of one entity; empty if it has none. */
export async function readOverrides(
  znodes: Pick<ZnodeClient, "get">,
  entity: ConfigEntity,
): Promise<ConfigOverrides> {
  const path = configPath(entity);
  try {
    const config = parseConfig(path, (await znodes.get(path)).data);
    return config.size === 0 ? NONE : config;
  } catch (error) {
    if (isZkError(error, "NO_NODE")) return NONE;
    throw error;
  }
}

/** Reads overrides, and follows their changes. */
export class ConfigReader {
  readonly #znodes: ZnodeClient;
  readonly #watch: () => void;
  #changeSeen = -1;
  #isComplete = false;

  /** @param onChange Called when there may be something for `readChanges`. */
  constructor(znodes: ZnodeClient, onChange: () => void) {
    this.#znodes = znodes;
    this.#watch = () => onChange();
  }

  /** Number of the last change that was read. */
  get changeSeen(): number {
    return this.#changeSeen;
  }

  /**
   * Records the latest change notification. Overrides that are read later are at least as
   * new, and those of all brokers are read next.
   */
  async begin(): Promise<void> {
    this.#isComplete = false;
    const { names } = await this.#znodes.children(CONFIG_CHANGES);
    this.#changeSeen = Math.max(-1, ...names.map(changeNumber));
  }

  /** The overrides of an entity; empty if it has none. */
  read(entity: ConfigEntity): Promise<ConfigOverrides> {
    return readOverrides(this.#znodes, entity);
  }

  /** Reads the changes since the last call; the first call reads all broker and group overrides. */
  async readChanges(draft: ImageDraft): Promise<void> {
    const { names } = await this.#znodes.children(CONFIG_CHANGES, this.#watch);
    const entities = new Map<string, ConfigEntity>();
    let last = this.#changeSeen;
    for (const name of names) {
      const number = changeNumber(name);
      if (number <= this.#changeSeen) continue;
      last = Math.max(last, number);
      const entity = await this.#readChange(`${CONFIG_CHANGES}/${name}`);
      if (entity !== null) entities.set(configPath(entity), entity);
    }
    if (!this.#isComplete) {
      await this.#addAll("brokers", entities);
      await this.#addAll("groups", entities);
    }
    await Promise.all(
      [...entities.values()].map((entity) => this.#apply(draft, entity)),
    );
    this.#isComplete = true;
    this.#changeSeen = last;
  }

  async #readChange(path: string): Promise<ConfigEntity | null> {
    try {
      return parseConfigChange(path, (await this.#znodes.get(path)).data);
    } catch (error) {
      // Old changes are removed by any broker.
      if (isZkError(error, "NO_NODE")) return null;
      throw error;
    }
  }

  async #addAll(
    kind: "brokers" | "groups",
    entities: Map<string, ConfigEntity>,
  ): Promise<void> {
    const { names } = await this.#znodes.children(`/config/${kind}`).catch(
      (error) => {
        // /config/groups is created with the first setting of a group.
        if (isZkError(error, "NO_NODE")) return { names: [] };
        throw error;
      },
    );
    for (const name of names) {
      const entity = { kind, name };
      entities.set(configPath(entity), entity);
    }
  }

  async #apply(draft: ImageDraft, entity: ConfigEntity): Promise<void> {
    const { kind, name } = entity;
    if (kind === "topics") {
      const config = await this.read(entity);
      draft.setTopicConfig(name, config);
    } else if (kind === "brokers") {
      const config = await this.read(entity);
      draft.setBrokerConfig(
        name === DEFAULT_ENTITY ? null : Number(name),
        config,
      );
    } else if (kind === "groups") {
      const groupId = groupIdOf(name);
      if (groupId !== null) {
        draft.setGroupConfig(groupId, await this.read(entity));
      }
    }
  }
}
