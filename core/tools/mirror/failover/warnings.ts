// What a failover or a failback changes for applications, although all records arrive.

import type { Admin } from "../../../client/admin.ts";
import { ConfigResourceType } from "../../../client/admin/types.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import type { Flow } from "../flows.ts";
import type { FlowClients } from "../clients.ts";
import { canKeepOffsets } from "../sink/mirror_calls.ts";
import { replicaCountOf } from "../topic_sync.ts";
import type { FailbackMethod } from "./failback_method.ts";

const NAMES_MAX = 10;
const STORED_OFFSETS =
  "group offsets are translated, but offsets that applications store elsewhere are not";

/** One line about some topics, or no line if there are none. */
function warn(
  topics: readonly MirroredTopic[],
  text: string,
  level: "warning" | "note" = "warning",
): string[] {
  if (topics.length === 0) return [];
  const names = topics.slice(0, NAMES_MAX).map(({ copyName }) => copyName);
  const more = topics.length > NAMES_MAX
    ? ` and ${topics.length - NAMES_MAX} more`
    : "";
  return [`${level}: ${names.join(", ")}${more}: ${text}`];
}

function offsetRemedy({ target }: Flow): string {
  return `for identical offsets, delete the mirror topic on ${target.alias}, and let the mirror copy it again`;
}

/** 1 if the cluster does not show its default to this user. */
async function defaultReplicationFactor(admin: Admin): Promise<number> {
  const [id] = admin.cluster.metadata.nodes.keys();
  const key = "default.replication.factor";
  const [described] = await admin.describeConfigs([{
    type: ConfigResourceType.broker,
    name: String(id),
  }], { keys: [key] }).catch(() => []);
  return Number(
    described?.entries.find(({ name }) => name === key)?.value ?? 1,
  );
}

/** For a planned promotion of these topics. The remedies need the source. */
export async function promotionWarnings(
  { flow, target }: FlowClients,
  topics: readonly MirroredTopic[],
): Promise<string[]> {
  const { alias } = flow.target;
  const translated = topics.filter(({ keepsOffsets }) => !keepsOffsets);
  const hasRemedy = translated.length > 0 &&
    translated.every(({ hasOriginal }) => hasOriginal) &&
    flow.config["keep.offsets"] && await canKeepOffsets(target);
  const replicaCount = await defaultReplicationFactor(target);
  return [
    ...warn(
      translated,
      `offsets differ on ${alias}; ${STORED_OFFSETS}${
        hasRemedy ? `; before the promotion, ${offsetRemedy(flow)}` : ""
      }`,
      hasRemedy ? "warning" : "note",
    ),
    ...warn(
      topics.filter(({ copy }) => replicaCountOf(copy!) < replicaCount),
      `fewer replicas than the default of ${replicaCount} on ${alias}; raise the replication factor with kq topic alter, and then check min.insync.replicas`,
    ),
  ];
}

export function failbackWarnings(
  flow: Flow,
  methods: readonly FailbackMethod[],
): string[] {
  const { alias } = flow.source;
  const appended = methods.filter(({ keepsOffsets }) => !keepsOffsets);
  return [
    ...warn(
      appended.map(({ mirrored }) => mirrored).filter(({ keepsOffsets }) =>
        keepsOffsets
      ),
      `the records get new offsets on ${alias}, and the next move has different offsets too; ${STORED_OFFSETS}; after the failback, ${
        offsetRemedy(flow)
      }`,
    ),
    ...warn(
      appended.filter(({ toCopy }) => toCopy > 0).map(({ mirrored }) =>
        mirrored
      )
        .filter(({ original }) =>
          original?.settings.all.get("message.timestamp.type") ===
            "LogAppendTime"
        ),
      `the returned records get new timestamps on ${alias}, because of message.timestamp.type=LogAppendTime`,
    ),
  ];
}
