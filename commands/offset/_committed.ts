// Reads the committed offsets of groups, for the commands that show or copy them.

import type {
  FlagValues,
  OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import type { Row } from "../../core/tools/cli/formats/rows.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import type { Admin } from "../../core/client/admin.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import { exactOffset } from "../../core/client/group/group_offsets.ts";
import type { Int64 } from "../../core/platform/base/int64.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";

import { errorField } from "../../core/tools/cli/item_errors.ts";
import {
  type GroupPosition,
  groupPositions,
} from "../../core/tools/groups/group_positions.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { noteIfHidden } from "../../core/tools/access/visibility.ts";
import { chosenGroups, groupFlags } from "../../core/tools/groups/groups.ts";

type GroupCommitted =
  & Omit<GroupPosition, "offset" | "wideOffset">
  & { readonly group: string; readonly offset: Int64 };

interface Committed {
  readonly offsets: GroupCommitted[];
  /** The `topics`, or the partitions that they name, in which no group has an offset. */
  readonly unmatched: readonly string[];
  readonly items: readonly { readonly name: string; error: Error | null }[];
}

/** All offsets of the groups, in order; a group that has none and does not exist gets a per-item error. */
export async function committedOf(
  context: CommandContext,
  admin: Admin,
  groups: readonly string[],
  topics: readonly string[],
): Promise<Committed> {
  if (groups.length === 0) return { offsets: [], unmatched: [], items: [] };
  const found = await groupPositions(admin, groups);
  const empty = found.filter(({ value }) => value?.length === 0);
  const reasons = new Map<string, KafkaError>();
  if (empty.length > 0) {
    const described = await admin.describeGroups(
      empty.map(({ group }) => group),
    );
    for (const { group, error } of described) {
      const isMissing = error instanceof KafkaError &&
        error.errorName === "GROUP_ID_NOT_FOUND";
      if (isMissing) reasons.set(group, missingGroup());
    }
  }
  const offsets = found.flatMap(({ group, value }) =>
    inOrder(value ?? []).filter(({ offset }) => offset >= 0)
      .map((found) => ({ ...found, offset: exactOffset(found), group }))
  );
  if (topics.length === 0) await noteIfHidden(context, admin, "topics");
  return {
    offsets,
    unmatched: found.some(({ error }) => error !== null) || reasons.size > 0
      ? []
      : topics.flatMap((text) => withoutOffset(text, offsets)),
    items: found.map(({ group, error }) => ({
      name: group,
      error: error ?? reasons.get(group) ?? null,
    })),
  };
}

/** The part of a `TOPIC[:PARTITIONS]` item that has no offset, in the same syntax. */
function withoutOffset(
  text: string,
  offsets: readonly TopicPartition[],
): string[] {
  const found = new Set(
    offsets.filter(topicFilter([text])).map(({ partition }) => partition),
  );
  if (found.size === 0) return [text];
  const { topic, partitions } = parseTopicSpec(text);
  const missing = partitions?.filter((index) => !found.has(index)) ?? [];
  return missing.length === 0 ? [] : [`${topic}:${missing.join(",")}`];
}

/** The argument and flags with which commands select committed offsets. */
export const GROUPS_ARGUMENT = {
  name: "GROUP",
  doc: "A group; with --regex, a pattern",
  optional: true,
  many: true,
} as const;
export const selectionFlags = {
  ...groupFlags,
  topic: {
    kind: "text",
    many: true,
    doc: "Only this topic, or some of its partitions (orders:0,2)",
  },
} as const;

/** The offsets of the selected groups; `chosen` are those of the selected partitions. */
export async function selectedOffsets(
  context: CommandContext,
  admin: Admin,
  args: readonly string[],
  flags: FlagValues<typeof selectionFlags>,
  kind: "any" | "committing",
): Promise<
  Committed & { readonly names: string[]; readonly chosen: GroupCommitted[] }
> {
  const isChosen = topicFilter(flags.topic);
  const names = await chosenGroups(context, admin, args, flags, kind);
  const committed = await committedOf(context, admin, names, flags.topic);
  return { ...committed, names, chosen: committed.offsets.filter(isChosen) };
}

function missingGroup(): KafkaError {
  return new KafkaError(
    "GROUP_ID_NOT_FOUND",
    "the group does not exist (see kq group list)",
  );
}

/**
 * Selects the partitions that `TOPIC[:PARTITIONS]` items match; all if there are no
 * items.
 *
 * @throws {UsageError} If an item is malformed.
 */
export function topicFilter(
  texts: readonly string[],
): (place: TopicPartition) => boolean {
  if (texts.length === 0) return () => true;
  const specs = texts.map((text) => parseTopicSpec(text));
  return ({ topic, partition }) =>
    specs.some((spec) =>
      spec.topic === topic &&
      (spec.partitions === null || spec.partitions.includes(partition))
    );
}

/** Failed groups, as rows for the output formats that have an error field. */
export function failedRows(
  items: readonly { readonly name: string; readonly error: Error | null }[],
  format: OutputFormat,
): Row[] {
  if (!["json", "ndjson", "yaml"].includes(format)) return [];
  return items.filter(({ error }) => error !== null).map(({ name, error }) => ({
    group: name,
    ...errorField(error),
  }));
}

/** The `unmatched` of `committedOf` as failed items. */
export function unmatchedItems(unmatched: readonly string[]) {
  return unmatched.map((name) => ({
    name,
    error: new KafkaError(
      "RESOURCE_NOT_FOUND",
      "no offset is committed, or the topic is hidden from this user",
    ),
  }));
}
