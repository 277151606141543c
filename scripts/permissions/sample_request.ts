// Builds a request of any API from its schema, about the resources of one tenant.

import { NO_BYTES } from "../../core/platform/base/bytes.ts";
import type { MessageSchema } from "../../core/platform/wire/kafka/schema.ts";

interface SampleOptions {
  readonly version: number;
  readonly topicId: string;
  /** The topic is `${prefix}t`, the group `${prefix}g` and the transactional id `${prefix}x`. */
  readonly prefix: string;
  /** One array, such as `.topics.partitions`, gets `count` different elements. Others have one. */
  readonly wide?: { readonly path: string; readonly count: number };
  /** Gets the path of each array. */
  readonly onArray?: (path: string) => void;
}

/** Values by the name of their field. */
const VALUES: readonly [RegExp, unknown][] = [
  [/^(groupIds?|groups|groupsNames|coordinatorKeys)$/, "@g"],
  [/transactionalIds?$/i, "@x"],
  [
    /^(names?|newName|topics?|topicNames?|subscribedTopicNames|sourceTopics|repartitionSinkTopics|resourceName)$/,
    "@t",
  ],
  [/^memberId$/, "m"],
  [/^resourceType$/, 2],
];

// deno-lint-ignore no-explicit-any
type Field = any;

export function sampleRequest(
  schema: MessageSchema,
  options: SampleOptions,
): object {
  return sample("", schema.fields, options, 0) as object;
}

/** @param index The position in the wide array, which makes names and partitions differ. */
function sample(
  path: string,
  field: Field,
  options: SampleOptions,
  index: number,
): unknown {
  const { version, wide, prefix } = options;
  const name = path.slice(path.lastIndexOf(".") + 1);
  if (name === "acknowledgementBatches") return [];
  if (field.array) {
    options.onArray?.(path);
    if (path === wide?.path) {
      return Array.from(
        { length: wide.count },
        (_, each) => sample(path, field.array, options, each),
      );
    }
    return index === 0 ? [sample(path, field.array, options, 0)] : [];
  }
  const type = field.type ?? field;
  if (typeof type !== "string") {
    return Object.fromEntries(
      Object.entries<Field>(field.struct ?? field)
        .filter(([, { since = 0, until = Infinity }]) =>
          version >= since && version <= until
        )
        .map((
          [key, inner],
        ) => [key, sample(`${path}.${key}`, inner, options, index)]),
    );
  }
  if (type === "uuid") return options.topicId;
  const named = VALUES.find(([pattern]) => pattern.test(name))?.[1];
  if (typeof named === "string" && type === "string") {
    return named.replace("@", prefix) + (index || "");
  }
  if (typeof named === "number") return named;
  if (type === "int32" && /^(index|partition(s|Index(es)?|Id)?)$/.test(name)) {
    return index;
  }
  if (field.default !== undefined) return field.default;
  if (type === "string") return String(index || "");
  if (type === "bool") return false;
  return /bytes|records/.test(type) ? NO_BYTES : 0;
}
