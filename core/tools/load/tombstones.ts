// Makes sure that a tombstone goes to the partition of its key. Clients hash keys differently,
// and a tombstone in another partition deletes nothing. Nor does the text `42` delete the number 42.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import {
  knownTopic,
  refresh,
  type Span,
  spansOf,
} from "../../client/topic_lookups.ts";
import { bytesEqual, decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import { deniedTopics } from "../access/permissions.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { hasNumberSize, isBinary } from "../cli/formats/content_types.ts";
import { isNumberText } from "../cli/formats/record_fields.ts";
import { confirmHarms, type HarmFlags } from "../cli/harm.ts";
import { ExitError } from "../cli/usage_error.ts";
import { withAdminOf } from "../connection/connect.ts";
import { CopySource } from "../copy/copy_source.ts";
import { describePartitioner, testKeys } from "../copy/source_partitioner.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import { newestRecords } from "./newest_records.ts";

/** Reading more takes long enough to need a note. */
const QUIET_OFFSETS_MAX = 1_000_000;
const PARTITIONS_AT_ONCE = 8;

interface CheckFlags extends HarmFlags {
  readonly topic: string;
  readonly isSingleTombstone: boolean;
  /** Whether a flag or a subject says what the keys are. */
  readonly hasKeyType: boolean;
}

export class TombstoneCheck {
  /** Where `check` has found the key of a single tombstone. */
  partition: number | undefined;
  /** Whether `check` must run before a tombstone is sent by its key's hash. */
  isDue: boolean;
  #context: CommandContext;
  readonly #config: Map<string, string>;
  readonly #flags: CheckFlags;

  constructor(
    context: CommandContext,
    config: Map<string, string>,
    flags: CheckFlags,
  ) {
    this.#context = context;
    this.#config = config;
    this.#flags = flags;
    this.isDue = !config.has("partitioner");
  }

  /** Keeps what it has found, and prints further messages in this context. */
  continuedIn(context: CommandContext): this {
    this.#context = context;
    return this;
  }

  /** @throws If tombstones may miss their keys, and the user does not accept that. */
  async check(key: Uint8Array, place: string): Promise<void> {
    const doubt = await withAdminOf(
      this.#context,
      this.#config,
      (admin) => this.#findDoubt(admin, key),
    );
    this.isDue = false;
    if (doubt === null) return;
    this.#context.note(
      `warning: a tombstone may miss its key, because ${doubt}`,
    );
    await confirmHarms(
      this.#context,
      this.#flags,
      { found: ["misplace keys"], flag: "yes" },
      `${place} was not sent`,
    );
  }

  async #findDoubt(admin: Admin, key: Uint8Array): Promise<string | null> {
    const { topic, isSingleTombstone, hasKeyType } = this.#flags;
    await refresh(admin, [topic]);
    const partitions = knownTopic(admin, topic)?.partitions ?? [];
    const mayBeNumber = !hasKeyType && isNumberText(decodeUtf8Lossy(key));
    if (
      partitions.length < (mayBeNumber ? 1 : 2) ||
      !await mayBeCompacted(admin, topic)
    ) return null;
    if (mayBeNumber && await hasNumberKeys(admin, topic)) {
      return `keys of ${topic} are not text; pass --key-type, such as long for Java's LongSerializer, or text`;
    }
    if (partitions.length < 2) return null;
    const spans = await spansOf(admin, partitions, "read_committed");
    const offsetCount = spans.reduce(
      (sum, { start, end }) => sum + end - start,
      0,
    );
    if (offsetCount === 0) return null;
    if ((await deniedTopics(admin, "Read", [topic])).size > 0) {
      return `this user needs Read on ${topic} to find the key; name the producers' partitioner with -X partitioner=NAME`;
    }
    const { host: { clock }, interrupted, note } = this.#context;
    const source = new CopySource(
      { clock, interrupted, note, retryTimeoutMs: MINUTE_MS },
      {
        source: { admin, topic, isCompacted: true },
        target: null,
        filter: null,
      },
    );
    if (offsetCount > QUIET_OFFSETS_MAX) {
      note(
        `note: reading ${topic} to find where its keys are; --partition or -X partitioner=NAME skips that`,
      );
    }
    if (!isSingleTombstone) {
      // A sample would miss the keys of a second producer with another partitioner.
      const { matches } = await testKeys(source, spans, Infinity);
      if (matches.includes("murmur2_random")) return null;
      return matches.length === 1 && matches[0] !== "kafkajs_legacy"
        ? `the keys of ${topic} follow ${
          describePartitioner(matches[0])
        }; pass -X partitioner=${matches[0]}`
        : `the keys of ${topic} are not where kq would send them; send each with --key KEY --tombstone, which finds its partition`;
    }
    const found = await partitionsWithValue(source, spans, key);
    if (found.length > 1) {
      throw new ExitError(
        ExitCode.REFUSED,
        `the key has a value in partitions ${
          found.join(" and ")
        } of ${topic}; send a tombstone to each with --partition`,
      );
    }
    this.partition = found[0];
    return null;
  }
}

async function hasNumberKeys(admin: Admin, topic: string): Promise<boolean> {
  return (await newestRecords(admin, topic)).some(({ key }) =>
    key !== null && hasNumberSize(key) && isBinary(key)
  );
}

async function mayBeCompacted(admin: Admin, name: string): Promise<boolean> {
  const [described] = await ifAvailable(
    admin.describeConfigs([{ type: ConfigResourceType.topic, name }]),
  );
  return described?.entries.find(({ name }) => name === "cleanup.policy")
    ?.value?.includes("compact") ?? true;
}

/** The partitions in which the key's last record is no tombstone. */
async function partitionsWithValue(
  source: CopySource,
  spans: readonly Span[],
  wanted: Uint8Array,
): Promise<number[]> {
  const hasValue = spans.map(() => false);
  await mapConcurrently(
    [...spans.keys()],
    PARTITIONS_AT_ONCE,
    async (partition) => {
      const { start, end } = spans[partition];
      const range = { partition, next: start, end, targetEnd: 0 };
      for await (const { batches } of source.chunksOf(range)) {
        for (
          const { key, value } of await source.selectLazily(range, batches)
        ) {
          if (key !== null && bytesEqual(key, wanted)) {
            hasValue[partition] = value !== null;
          }
        }
      }
    },
  );
  return [...spans.keys()].filter((partition) => hasValue[partition]);
}
