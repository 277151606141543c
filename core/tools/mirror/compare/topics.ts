// Compares topics, their partition counts and their effective settings.

import {
  BY_MIRROR_MAKER,
  type Comparison,
  type Finding,
  finding,
  type Item,
  itemsOf,
  notChosen,
  overdue,
  type Status,
  warning,
} from "./item.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { canFailBack } from "../failover/failback.ts";
import type { Admin } from "../../../client/admin.ts";
import { listTopics } from "../../inventory/topics.ts";
import { knownTopic } from "../../../client/topic_lookups.ts";
import { AUDIT_TOPIC } from "../../../platform/logging/audit_event.ts";
import {
  returnedSettings,
  skipReasonOf,
  type TargetTopic,
  targetTopicOf,
} from "../topic_settings.ts";
import { replicaCountOf, stageOf } from "../topic_sync.ts";
import { surplusPartitions } from "../topic_mapper.ts";
import { isManagedSetting, type Settings } from "../../inventory/settings.ts";
import { intervalMs } from "../flow_config.ts";
import { isTuningSetting } from "../../../client/admin/internal_topics.ts";
import { isPromoted } from "../topic_state.ts";

/** The topics whose records move in the comparison's direction, by their names on the sending cluster. */
export function movingTopics(
  { topics, isBack }: Comparison,
): Map<string, MirroredTopic> {
  return new Map(
    topics.filter((each) =>
      isBack ? canFailBack(each) : each.isCopied && each.hasOriginal
    )
      .map((each) => [isBack ? each.copyName : each.topic, each]),
  );
}

export async function compareTopics(comparison: Comparison): Promise<Item[]> {
  const { flow: { names }, topics, isBack, isNarrowed, from, to, toAlias } =
    comparison;
  const mapped = topics.filter((each) =>
    isBack ? each.isCopied : each.original !== null
  );
  const items = mapped.flatMap((each) =>
    isBack
      ? itemsOf("topic", each.copyName, failbackFindings(comparison, each))
      : itemsOf("topic", each.topic, topicFindings(comparison, each))
  );
  if (isNarrowed) return items;
  const originals = new Set(mapped.map(({ topic }) => topic));
  const copies = new Set(mapped.map(({ copyName }) => copyName));
  const others = (admin: Admin, known: ReadonlySet<string>) =>
    listTopics(
      admin,
      (name) =>
        !known.has(name) && !names.isOwnTopic(name) &&
        !names.isOwnTopic(names.originalOf(name) ?? name),
    );
  for (const { name } of await others(from, isBack ? copies : originals)) {
    items.push({ kind: "topic", name, ...leftBehind(comparison, name) });
  }
  for (
    const { name } of names.isWholeCluster
      ? await others(to, isBack ? originals : copies)
      : []
  ) {
    if (knownTopic(from, name) !== null) continue;
    items.push({
      kind: "topic",
      name,
      ...finding("extra", `only on ${toAlias}`),
    });
  }
  return items;
}

function leftBehind(
  { flow, isBack, to, fromAlias, toAlias }: Comparison,
  name: string,
): Finding {
  const { names, back } = flow;
  if (name === AUDIT_TOPIC) {
    return finding(
      "not transferable",
      "each cluster writes its own audit log; save it with kq backup create",
    );
  }
  if (isBack) {
    const original = names.originalOf(name);
    if (original === null) {
      return finding("excluded", "not a topic of this flow");
    }
    return knownTopic(to, original) === null
      ? finding(
        "missing",
        `created on ${fromAlias}, and stays there; to move it, mirror it to ${toAlias} with --topics`,
      )
      : finding(
        "different",
        `not a mirror topic on ${fromAlias}, so its records stay there; copy them with kq consume and kq produce`,
      );
  }
  if (names.choosesTopic(name)) {
    return finding("missing", "created during the comparison");
  }
  return !names.keepsNames && name.includes(back.names.prefix)
    ? finding("excluded", `its name shows that it came from ${toAlias}`)
    : notChosen(flow, "topics", name);
}

function topicFindings(
  comparison: Comparison,
  mirrored: MirroredTopic,
): Finding[] {
  const { flow, fromAlias, toAlias } = comparison;
  const { topic, original, copy, copyName, state } = mirrored;
  const { stopped } = mirrored.store.note(topic);
  if (state === "recreated") {
    return [
      finding(
        "excluded",
        `recreated on ${toAlias} after its promotion; to mirror it again, delete it there`,
      ),
    ];
  }
  if (!mirrored.isCopied) {
    return [finding("missing", stopped ?? `no mirror topic on ${toAlias}`)];
  }
  if (!mirrored.hasOriginal) {
    return [
      finding("different", stopped ?? `it was recreated on ${fromAlias}`),
    ];
  }
  const findings = settingFindings(
    comparison,
    original!.settings,
    targetTopicOf(
      copy!,
      isPromoted(state) ? "cutover" : stageOf(mirrored.mirrorState),
    ),
    isPromoted(state),
  );
  const catchesUp = comparison.toCatchUp?.has(mirrored) === true;
  if (stopped !== undefined && state === "mirroring") {
    findings.push(finding("different", stopped));
  }
  const [count, copyCount] = [original!, copy!].map(({ partitions }) =>
    partitions.length
  );
  if (copyCount < count && catchesUp) {
    findings.push(
      overdue(comparison, "different", `${count - copyCount} more partitions`),
    );
  } else if (copyCount > count && isPromoted(state)) {
    findings.push(
      warning(
        "different",
        `${count} partitions on ${fromAlias}, ${copyCount} on ${toAlias}`,
      ),
    );
  } else if (copyCount !== count) {
    findings.push(finding(
      "different",
      copyCount > count && state === "mirroring"
        ? surplusPartitions(flow, original!, copy!)
        : `${count} partitions on ${fromAlias}, ${copyCount} on ${toAlias}`,
    ));
  }
  const [replicas, copyReplicas] = [original!, copy!].map(replicaCountOf);
  if (copyReplicas < replicas) {
    findings.push(finding(
      flow.given.has("replication.factor") ? "excluded" : "not transferable",
      `replication factor ${replicas}, but ${copyReplicas} on ${toAlias}; raise it with kq topic alter`,
    ));
  }
  if (flow.names.keepsNames && copyName !== topic) {
    findings.push(
      finding(
        "not transferable",
        `it is named ${copyName} on ${toAlias}; clients must use that name`,
      ),
    );
  }
  return findings;
}

function failbackFindings(
  comparison: Comparison,
  mirrored: MirroredTopic,
): Finding[] {
  const { original, copy } = mirrored;
  if (!canFailBack(mirrored)) return [];
  if (original === null) {
    return [overdue(comparison, "missing", `not on ${comparison.toAlias}`)];
  }
  const findings = settingFindings(
    comparison,
    returnedSettings(copy!, original.settings),
    targetTopicOf(original, "cutover"),
  );
  const added = copy!.partitions.length - original.partitions.length;
  return added > 0
    ? [
      ...findings,
      overdue(comparison, "different", `${added} more partitions`),
    ]
    : findings;
}

function settingFindings(
  comparison: Comparison,
  original: Settings,
  target: TargetTopic,
  wasPromoted = false,
): Finding[] {
  const { flow, toAlias } = comparison;
  return [...original.all].flatMap(([key, value]): Finding | [] => {
    const present = target.settings.all.get(key);
    if (present === value || isManagedSetting(key)) return [];
    const what = `${key}=${value}, but ${present ?? "unknown"} on ${toAlias}`;
    const because = (status: Status, why: string): Finding =>
      finding(status, `${what}: ${why}`);
    const excludedBy = (setting: string): Finding =>
      because(
        "excluded",
        flow.given.has(setting) ? `by the setting ${setting}` : BY_MIRROR_MAKER,
      );
    switch (skipReasonOf(flow, key, original, target)) {
      case "unknown":
        return original.own.has(key)
          ? because("not transferable", "check that clients work without it")
          : [];
      case "tiered":
        return original.own.has(key)
          ? because(
            "not transferable",
            "tiered storage settings are not mirrored; set it with kq config set, if those brokers have tiered storage",
          )
          : [];
      case "caching":
        return original.own.has(key)
          ? finding(
            "excluded",
            `${key}=${value} is not mirrored, because it lets a power cut lose records; set it with kq config set`,
          )
          : [];
      case "excluded":
        return excludedBy("config.properties.exclude");
      case "inherited":
        return excludedBy("use.defaults.from");
      case "longer":
        return because(
          "excluded",
          "the mirror keeps the longer retention; shorten it with kq config set",
        );
      case "existing":
        return because(
          "excluded",
          "a topic with records keeps its value; change it with kq config set",
        );
      case "replicas":
        return because(
          "not transferable",
          "raise the replication factor there",
        );
      case "deferred":
        return because("behind", "promote sets it");
      case null:
        if (intervalMs(flow.config, "sync.topic.configs") === null) {
          return because("excluded", "sync.topic.configs is off");
        }
        if (wasPromoted) {
          return warning(
            "different",
            `${what}; the mirror does not change a promoted topic`,
          );
        }
        return {
          ...overdue(comparison, "different", what),
          // A hosted service may reject the default of the source's brokers.
          isWarning: !comparison.isCutover && isTuningSetting(key) &&
            !original.own.has(key),
        };
    }
  });
}
