// Compares the positions and settings of groups of all types.

import {
  BY_MIRROR_MAKER,
  type Comparison,
  cutoverOf,
  type Finding,
  finding,
  type Item,
  itemsOf,
  notChosen,
  overdue,
  warning,
} from "./item.ts";
import { intervalMs } from "../flow_config.ts";
import { isOwnGroup } from "../names.ts";
import { EVERYTHING, KINDS } from "../../inventory/inventory.ts";
import {
  type GroupOffset,
  offsetsOf,
  readGroupTypes,
} from "../../inventory/groups.ts";
import { throwFirst } from "../../../client/results.ts";
import { activeGroups, hasShareGroups, lacksApi } from "../offsets/groups.ts";
import { movingTopics } from "./topics.ts";
import { partitionKey } from "../../../client/metadata.ts";
import { hiddenByAcls, offlineCoordinators } from "../../access/visibility.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import {
  copiesGroupSettings,
  type GroupDifference,
  groupDifferences,
} from "../group_settings.ts";
import { copiesAllAccess } from "../access.ts";
import { isPromoted } from "../topic_state.ts";
import { isRewound } from "../offsets/synced_offsets.ts";
import { consumersOnSource } from "./consumers.ts";
import {
  INTERNAL_GROUP_SETTINGS,
  isStreamsSetting,
} from "../../../platform/config/group/group_config.ts";

export async function compareOffsets(comparison: Comparison): Promise<Item[]> {
  const { flow, from, to, toAlias, isNarrowed } = comparison;
  const choice = {
    namedGroups: flow.names.namedGroups,
    choosesGroup: (group: string) => !isOwnGroup(group),
  };
  const present = await KINDS.offsets.read(to, {
    ...EVERYTHING,
    ...flow.names,
  });
  const types = await readGroupTypes(from, choice);
  const { offsets, failed } = await offsetsOf(
    from,
    new Map([...types].filter(([group]) => flow.names.choosesGroup(group))),
  );
  throwFirst(failed);
  const takesShareGroups = offsets.some(({ isShare }) => isShare) &&
    await hasShareGroups(to);
  const moving = movingTopics(comparison);
  const named = new Set(
    comparison.topics.map((each) =>
      comparison.isBack ? each.copyName : each.topic
    ),
  );
  const byGroup = Map.groupBy(
    offsets.filter(({ topic }) => !isNarrowed || named.has(topic)),
    ({ group }) => group,
  );
  const presentByGroup = Map.groupBy(present, ({ group }) => group);
  const left = await consumersOnSource(comparison, types, offsets);
  const active = comparison.isBack
    ? new Set<string>()
    : await activeGroups(to, [...byGroup.values()].flat(), (group, error) => {
      if (left.has(group)) return;
      left.set(
        group,
        warning(
          "not compared",
          `its members on ${toAlias} are unknown: ${error.message}`,
        ),
      );
    });
  const recreated = new Set(
    comparison.topics.filter(({ state }) => state === "recreated").map((
      { topic },
    ) => topic),
  );
  const findingsOf = (
    group: string,
    own: readonly GroupOffset[],
  ): Finding[] => {
    const theirs = presentByGroup.get(group) ?? [];
    if (own[0].isShare && !takesShareGroups) {
      return [
        finding(
          "not transferable",
          `${toAlias} has no share groups; drain the queue first`,
        ),
      ];
    }
    if (theirs.length > 0 && theirs[0].isShare !== own[0].isShare) {
      return [
        finding(
          "different",
          `${toAlias} has another type of group with this name; delete it there`,
        ),
      ];
    }
    const positions = new Map(
      theirs.map((each) => [partitionKey(each), each.offset]),
    );
    return [...Map.groupBy(own, ({ topic }) => topic)].flatMap((
      [topic, each],
    ) =>
      moving.has(topic)
        ? positionFinding(
          comparison,
          moving.get(topic)!,
          each,
          positions,
          active.has(group),
        ) ?? []
        : finding(
          named.has(topic) && !comparison.isBack && !recreated.has(topic)
            ? "missing"
            : "excluded",
          `its topic ${topic} is not ${
            comparison.isBack ? "promoted" : "mirrored"
          }`,
        )
    );
  };
  const items = [...types.keys()].sort().flatMap((group) => {
    const kind = types.get(group) === "share" ? "share group" : "group";
    const findings = [left.get(group) ?? []].flat();
    if (byGroup.has(group)) {
      findings.push(...findingsOf(group, byGroup.get(group)!));
    } else if (!isNarrowed && !flow.names.choosesGroup(group)) {
      findings.push(notChosen(flow, "groups", group));
    }
    return byGroup.has(group) || findings.length > 0
      ? itemsOf(kind, group, findings)
      : [];
  });
  const streamsGroups = [...byGroup.keys()].filter((group) =>
    types.get(group) === "streams"
  );
  if (streamsGroups.length > 0 && await lacksApi(to, "StreamsGroupHeartbeat")) {
    const advice = finding(
      "not transferable",
      `${toAlias} has no streams groups; upgrade it, or use group.protocol=classic, which keeps the offsets`,
    );
    items.push(
      ...streamsGroups.flatMap((group) => itemsOf("group", group, [advice])),
    );
  }
  return [...items, ...await unlistedItems(comparison)];
}

/** A listing silently omits groups that ACLs hide, or whose group coordinator is offline. */
async function unlistedItems(
  comparison: Comparison,
): Promise<Item[]> {
  const { flow, from, fromAlias } = comparison;
  const isHidden = await hiddenByAcls(from, "groups", {
    args: flow.config.groups,
    isRegex: true,
  }) !== null;
  const detail = isHidden
    ? `this user is not authorized to list all groups on ${fromAlias}; choose groups with --groups (a pattern, so write a dot as [.]), or pass --allow-hidden`
    : await offlineCoordinators(from, "groups");
  return detail === null ? [] : [{
    kind: "group",
    name: "*",
    status: "not compared",
    detail,
    isHidden,
    isWarning: isHidden && !copiesOffsets(comparison) &&
      !copiesAllAccess(comparison),
  }];
}

/** Whether a running mirror saves group offsets on the target. */
export function copiesOffsets({ flow: { config } }: Comparison): boolean {
  return intervalMs(config, "sync.group.offsets") !== null ||
    intervalMs(config, "emit.checkpoints") !== null;
}

/** Compares a group's offsets in one topic; `null` if they are equal. */
function positionFinding(
  comparison: Comparison,
  mirrored: MirroredTopic,
  offsets: readonly GroupOffset[],
  positions: ReadonlyMap<string, number>,
  hasMembers: boolean,
): Finding | null {
  const { isBack, toAlias } = comparison;
  const topic = isBack ? mirrored.topic : mirrored.copyName;
  let isAhead = false;
  for (const committed of offsets) {
    const { partition, offset } = committed;
    const present = positions.get(partitionKey({ topic, partition }));
    const what = `${topic}:${partition} ${
      present === undefined ? "has no offset" : `is at ${present}`
    } on ${toAlias}`;
    // Both are compared as offsets of the mirror topic.
    const inCopy = (each: number) =>
      mirrored.translation(partition).inCopy(each)?.offset;
    const [wanted, actual = -1] = isBack
      ? [offset, present === undefined ? -1 : inCopy(present)]
      : [inCopy(offset), present];
    if (wanted === undefined) {
      return finding(
        present === undefined ? "not transferable" : "behind",
        `${what}, and ${offset} is too old to translate; let the group catch up`,
      );
    }
    const hasMoved = !isBack && isPromoted(mirrored.state);
    if (actual < wanted && hasMoved) {
      return finding(
        "different",
        `${what}, not ${wanted}; ${
          hasMembers
            ? "its members there read these records again"
            : `stop its members on ${comparison.fromAlias}`
        }`,
      );
    }
    // An offset that is not mirrored yet translates to the end of the mirror topic.
    const isPending = !isBack && !hasMoved && (
      (actual > wanted && isRewound(mirrored.store, committed, actual)) ||
      (actual === wanted &&
        offset > (mirrored.map(partition)?.position ?? offset))
    );
    if (actual < wanted || isPending) {
      return hasMembers
        ? warning(
          "behind",
          `${what}, and cannot be updated while the group has members there; stop them until it is equal`,
        )
        : finding("behind", `${what}; ${cutoverOf(comparison)} updates it`);
    }
    isAhead ||= actual > wanted;
  }
  return isAhead
    ? finding(
      "extra",
      `further ahead in ${topic} on ${toAlias}, and keeps that position`,
    )
    : null;
}

export async function compareGroupSettings(
  comparison: Comparison,
): Promise<Item[]> {
  const { flow, toAlias } = comparison;
  const findingOf = ({ key, value, present }: GroupDifference): Finding => {
    const what = `${key}=${value}, but ${
      present === "" ? "not set" : present ?? "unknown"
    } on ${toAlias}`;
    if (present === undefined) {
      return finding(
        "not transferable",
        `${what}: check that clients work without it`,
      );
    }
    if (!flow.config["mirror.all"]) {
      return finding("excluded", `${what}: ${BY_MIRROR_MAKER}`);
    }
    if (!copiesGroupSettings(flow) || !flow.names.choosesSetting(key)) {
      return finding("excluded", `${what}: by the flow's settings`);
    }
    const hint = isStreamsSetting(key)
      ? ": if the difference persists, check the group.streams.* limits of its brokers"
      : "";
    // A cluster does not show whether it supports an internal setting.
    return present === "" && INTERNAL_GROUP_SETTINGS.includes(key)
      ? finding("not transferable", what + hint)
      : overdue(comparison, "different", what + hint);
  };
  return [...await groupDifferences(comparison)].flatMap((
    [group, differences],
  ) => itemsOf("group settings", group, differences.map(findingOf)));
}
