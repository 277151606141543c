// Checks the source that a dead letter names. Any producer of the dead-letter topic can write
// its headers, and a redrive reads and writes that source with the operator's permissions.

import { quoted } from "../../core/platform/base/command_call.ts";
import { errorText } from "../../core/tools/cli/item_errors.ts";
import {
  DEAD_LETTER_TOPIC,
  type DeadLetterSource,
} from "../../core/tools/queues/dead_letters.ts";
import { type Admin, ConfigResourceType } from "../../core/client/admin.ts";

/** What the operator has named on the command line. */
export interface NamedSources {
  readonly groups: readonly string[];
  readonly sourceTopics: readonly string[];
}

export class SourceCheck {
  readonly #admin: Admin;
  readonly #named: NamedSources;
  /** By group: the topics that it has fetched from, or why it cannot vouch for any. */
  readonly #topics = new Map<string, ReadonlySet<string> | string>();

  constructor(admin: Admin, named: NamedSources) {
    this.#admin = admin;
    this.#named = named;
  }

  /** @returns Why the source must not be read or written; `null` if it may. */
  async problemOf(
    { topic, group, library, isOfLoader }: DeadLetterSource,
    deadLetterTopic: string,
  ): Promise<string | null> {
    if (this.#named.sourceTopics.includes(topic)) return null;
    if (library !== undefined) {
      return `nothing confirms the headers of ${library}`;
    }
    if (group === null) return "it names no share group";
    if (isOfLoader && !this.#named.groups.includes(group)) {
      return `a loader's dead letter needs --group ${quoted(group)}`;
    }
    if (!this.#topics.has(group)) {
      this.#topics.set(group, await this.#topicsOf(group, deadLetterTopic));
    }
    const topics = this.#topics.get(group)!;
    if (typeof topics === "string") return topics;
    return topics.has(topic)
      ? null
      : `share group ${JSON.stringify(group)} does not read that topic`;
  }

  async #topicsOf(
    group: string,
    deadLetterTopic: string,
  ): Promise<ReadonlySet<string> | string> {
    const name = `share group ${JSON.stringify(group)}`;
    if (!this.#named.groups.includes(group)) {
      const [{ error, entries }] = await this.#admin.describeConfigs(
        [{ type: ConfigResourceType.group, name: group }],
        { keys: [DEAD_LETTER_TOPIC] },
      );
      if (error !== null) {
        return `cannot read the settings of ${name}, which --group does not name: ${
          errorText(error)
        }`;
      }
      if (entries[0]?.value !== deadLetterTopic) {
        return `${deadLetterTopic} is not the dead-letter topic of ${name}, which --group does not name`;
      }
    }
    const [{ error, value }] = await this.#admin.listShareGroupOffsets([group]);
    if (!value?.length && this.#named.groups.includes(group)) {
      // A loader has a consumer group. Only a user who may read a topic can commit its offsets.
      const [committed] = await this.#admin.listGroupOffsets([
        { group, partitions: null },
      ]);
      if (committed.value?.length) {
        return new Set(committed.value.map(({ topic }) => topic));
      }
    }
    if (error !== null) return `cannot describe ${name}: ${errorText(error)}`;
    // A subscription needs only Describe on the topic, and starts an added partition at 0.
    // Any other start offset comes from a fetch or a reset, which need Read.
    return new Set(
      value!.filter(({ partition, startOffset }) =>
        startOffset > 0 || (startOffset === 0 && partition === 0)
      ).map(({ topic }) => topic),
    );
  }
}
