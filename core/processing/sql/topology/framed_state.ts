// Which state of a persistent query is stored under keys that start with a schema id. Such
// keys are equal, and in the same partition, only if their ids are.

import type { PersistentQuery } from "../engine/catalog.ts";
import { isFramed } from "../formats/registry.ts";
import type { Source } from "../plan/source.ts";
import { isKeyedBy } from "./build.ts";
import { GROUPS_REPARTITION, GROUPS_STORE } from "./groups.ts";
import { firstTableStore } from "./joined_stage.ts";
import { keyFormOf } from "./keys.ts";

export interface FramedState {
  /** The internal topics with the keys that the query encodes itself; empty if it has none. */
  readonly ownTopics: readonly string[];
  /** The source whose keys are stored as they arrive, and the internal topic that has them. */
  readonly input: { readonly source: Source; readonly topic: string } | null;
}

/** Topic names are without the application id. Other joins compare keys by value. */
export function framedState({ plan, sink }: PersistentQuery): FramedState {
  const { source, joins, group, where } = plan;
  const groupsTopic = `${GROUPS_STORE}-changelog`;
  const ownTopics = group !== null && isFramed(sink.key)
    ? [groupsTopic, `${GROUPS_REPARTITION}-repartition`]
    : [];
  if (!isFramed(source.key)) return { ownTopics, input: null };
  if (source.what === "TABLE") {
    const usesOldRows = joins.length === 0
      ? group !== null || where !== null
      : joins[0].isForeign;
    const topic = `${firstTableStore(plan)}-changelog`;
    return { ownTopics, input: usesOldRows ? { source, topic } : null };
  }
  return group !== null && joins.length === 0 &&
      isKeyedBy(plan, keyFormOf(source), sink)
    ? { ownTopics: [], input: { source, topic: groupsTopic } }
    : { ownTopics, input: null };
}
