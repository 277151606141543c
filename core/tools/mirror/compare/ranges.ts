// Compares the offset ranges of topics, at both ends.

import {
  type Comparison,
  type Finding,
  finding,
  type Item,
  itemsOf,
  warning,
} from "./item.ts";
import { movingTopics } from "./topics.ts";
import type { Admin } from "../../../client/admin.ts";
import { EVERYTHING, KINDS } from "../../inventory/inventory.ts";
import { mapAtOnce } from "../clients.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import type { PartitionRange } from "../../inventory/topics.ts";
import { sum } from "../../../platform/base/sum.ts";
import { countOf, expiredOf, hasRecords } from "../offsets/lag.ts";
import { isFailingBack, isPromoted } from "../topic_state.ts";
import { type Span, spansOf } from "../../../client/topic_lookups.ts";
import {
  followsStartOffset,
  keepsEverything,
  START_OFFSETS_SETTING,
} from "../start_offsets.ts";
import type { Flow } from "../flows.ts";

export async function compareRanges(comparison: Comparison): Promise<Item[]> {
  const { from, to, isBack } = comparison;
  // A failback's plan shows the records that it copies and loses.
  if (isBack) return [];
  const topics = [...movingTopics(comparison).values()];
  const rangesOf = async (admin: Admin, names: ReadonlySet<string>) =>
    Map.groupBy(
      await KINDS.records.read(admin, {
        ...EVERYTHING,
        choosesTopic: (name) => names.has(name),
      }),
      ({ topic }) => topic,
    );
  // The target is read first, so that it never seems to be ahead.
  const copies = await rangesOf(
    to,
    new Set(topics.map(({ copyName }) => copyName)),
  );
  const originals = await rangesOf(
    from,
    new Set(topics.map(({ topic }) => topic)),
  );
  return (await mapAtOnce(topics, async (mirrored) => {
    const ranges = {
      comparison,
      mirrored,
      originals: originals.get(mirrored.topic) ?? [],
      copies: copies.get(mirrored.copyName) ?? [],
    };
    return itemsOf("records", mirrored.topic, [
      ...await newestOnSource(ranges),
      ...await oldestOnSource(ranges),
      ...skippedByFailback(ranges),
      ...await onlyOnTarget(ranges),
    ]);
  })).flat();
}

interface Ranges {
  readonly comparison: Comparison;
  readonly mirrored: MirroredTopic;
  readonly originals: readonly PartitionRange[];
  readonly copies: readonly PartitionRange[];
}

async function newestOnSource(
  { comparison, mirrored, originals, copies }: Ranges,
): Promise<Finding[]> {
  const { fromAlias, isCutover, toCatchUp } = comparison;
  const { state, keepsOffsets } = mirrored;
  if (isFailingBack(state)) {
    return [
      finding(
        "behind",
        "a failback is in progress; kq mirror return finishes it",
      ),
    ];
  }
  const isFollowing = state === "mirroring";
  const positions = keepsOffsets && isFollowing
    ? copies.map(({ end }) => end)
    : await mirrored.positions();
  const lag = sum(
    originals.map(({ partition, start, end }) =>
      Math.max(0, end - Math.max(start, positions[partition] ?? 0))
    ),
  );
  if (lag === 0) return [];
  const what = `the newest ${lag} are only on ${fromAlias}`;
  if (toCatchUp?.has(mirrored)) {
    return [finding("behind", `${what}; promote copies them`)];
  }
  return [finding(isFollowing && !isCutover ? "behind" : "missing", what)];
}

async function oldestOnSource(
  { comparison: { flow, fromAlias, toAlias }, mirrored, originals, copies }:
    Ranges,
): Promise<(Finding & Pick<Item, "expired">)[]> {
  const expired = (await mapAtOnce(
    originals,
    (range) => expiredOf(mirrored, range, copies[range.partition]?.start ?? 0),
  )).filter((each) => each !== null);
  if (expired.length === 0) return [];
  const what = `the oldest ${countOf(expired)} are only on ${fromAlias}`;
  if (isPromoted(mirrored.state)) {
    return [
      finding("excluded", `${what}: the promoted topic has deleted them`),
    ];
  }
  const setting = flow.startsAtEnd
    ? "auto.offset.reset"
    : flow.names.choosesRetention
    ? null
    : "config.properties.exclude";
  return [{
    expired,
    ...setting === null
      ? finding(
        "missing",
        `${what}; to mirror them again, delete ${mirrored.copyName} on ${toAlias}`,
      )
      : finding("excluded", `${what}: by the setting ${setting}`),
  }];
}

/** A failback by append starts new offset maps, so earlier records cannot be compared. */
function skippedByFailback(
  { comparison: { flow, fromAlias, toAlias }, mirrored, originals, copies }:
    Ranges,
): Finding[] {
  const { store, topic, copy, copyName, state } = mirrored;
  const remedy = state === "mirroring"
    ? `; to mirror them again, delete ${copyName} on ${toAlias}`
    : "";
  const count = sum(
    store.skipped(topic, copy!.topicId).map(({ partition, offset, end }) =>
      Math.max(0, end - Math.max(offset, originals[partition]?.start ?? end))
    ),
  );
  if (count > 0) {
    return [
      warning(
        "missing",
        `${count} from the time of a failover are only on ${fromAlias}${remedy}`,
      ),
    ];
  }
  const mayDiffer = originals.some(({ partition, start }) => {
    const [since, copySince] = mirrored.map(partition)?.origin.since ?? [0, 0];
    const copyStart = copies[partition]?.start ?? 0;
    return (start < since || copyStart < copySince) &&
      (start > 0 || copyStart > 0 || flow.startsAtEnd);
  });
  return mayDiffer
    ? [
      finding(
        "excluded",
        "the oldest are not compared, because their offsets cannot be translated",
      ),
    ]
    : [];
}

async function onlyOnTarget(
  { comparison: { flow, toAlias }, mirrored, originals, copies }: Ranges,
): Promise<Finding[]> {
  const { clients: { target }, copy, keepsOffsets, store, promotedOffsets } =
    mirrored;
  const findings: Finding[] = [];
  // What the mirror has written since the source's ranges were read does not count.
  const stable = (await spansOf(target, copy!.partitions, "read_committed"))
    .map(({ start, end }, partition) => ({
      start,
      end: Math.min(end, copies[partition]?.end ?? 0),
    }));
  if (!keepsOffsets) await store.read();
  const hasRecordsIn = async (
    spanOf: (partition: number) => Span,
  ): Promise<boolean> =>
    (await mapAtOnce(stable, (own, partition) => {
      const { start, end } = spanOf(partition);
      return hasRecords(target, {
        topic: copy!.name,
        partition,
        offset: Math.max(start, own.start),
      }, Math.min(end, own.end));
    })).includes(true);
  const mirroredStart = (partition: number): number =>
    mirrored.translation(partition).inCopy(originals[partition]?.start ?? 0)
      ?.offset ?? 0;
  if (
    await hasRecordsIn((partition) => ({
      start: 0,
      end: mirroredStart(partition),
    }))
  ) {
    findings.push(
      finding(
        "extra",
        `the oldest are only on ${toAlias}${growthAdvice(flow, mirrored)}`,
      ),
    );
  }
  const mirroredEnd = (partition: number): number =>
    keepsOffsets
      ? Math.min(
        promotedOffsets[partition] ?? Infinity,
        originals[partition]?.end ?? 0,
      )
      : mirrored.map(partition)?.copyEnd ?? 0;
  if (
    await hasRecordsIn((partition) => ({
      start: mirroredEnd(partition),
      end: Infinity,
    }))
  ) {
    findings.push(finding("extra", `the newest are only on ${toAlias}`));
  }
  return findings;
}

/** For a mirror topic with records that its source has deleted. */
function growthAdvice(
  flow: Flow,
  { topic, original, copy, state }: MirroredTopic,
): string {
  if (state !== "mirroring" || !keepsEverything(copy!.settings)) return "";
  return followsStartOffset(flow, topic, original!.settings, copy!.settings)
    ? "; a running mirror deletes them, or logs why not"
    : `, where nothing will ever delete them; to repeat the source's purges, add the topic to the setting ${START_OFFSETS_SETTING}`;
}
