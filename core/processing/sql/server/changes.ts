// What a statement needs from the cluster before it is persisted: its user's
// permissions, its topics and its schemas.

import { may, type SqlCluster } from "../cluster/cluster.ts";
import { checkJoins, provideTopic } from "../cluster/source_topics.ts";
import type { Effect } from "../engine/apply.ts";
import type { Catalog } from "../engine/catalog.ts";
import { isFramed } from "../formats/registry.ts";
import { sourcesOf } from "../plan/query_plan.ts";
import type { SettingTexts } from "../plan/settings.ts";
import type { Source } from "../plan/source.ts";
import type { Schemas } from "../registry/schemas.ts";
import { SqlError } from "../sql_error.ts";
import type { Statement } from "../text/syntax.ts";
import type { Job } from "./world.ts";

interface Change {
  readonly statement: Statement;
  readonly effect: Effect;
  readonly before: Catalog;
  readonly after: Catalog;
}

/** The entries of the first map that are missing or different in the second. */
function only<T>(
  first: ReadonlyMap<string, T>,
  second: ReadonlyMap<string, T>,
): T[] {
  return [...first].flatMap(([name, item]) =>
    second.get(name) === item ? [] : [item]
  );
}

function differs(
  { before, after }: Change,
  part: "sources" | "queries" | "types",
): boolean {
  return before[part].size !== after[part].size ||
    only<unknown>(before[part], after[part]).length > 0;
}

/** Such as `DROP STREAM IF EXISTS` of a stream that does not exist. */
export function changesNothing(change: Change): boolean {
  return !differs(change, "sources") && !differs(change, "queries") &&
    !differs(change, "types");
}

/**
 * Persistent queries run with the server's permissions, so a user who creates, changes
 * or ends one needs the permissions to do the same work by hand. Types belong to no
 * topic and are shared by all users, so changing one needs Write on the command topic.
 *
 * @throws {DeniedError}
 */
export async function checkPermissions(
  change: Change,
  user: SqlCluster,
  commandTopic: string,
): Promise<void> {
  const { before, after } = change;
  if (differs(change, "types")) await user.require("WRITE", commandTopic);
  for (const { topic } of deletedSources(change)) {
    await user.require("DELETE", topic);
  }
  for (const { topic } of only(before.sources, after.sources)) {
    await user.require("WRITE", topic);
  }
  for (const { sink } of only(before.queries, after.queries)) {
    await user.require("WRITE", sink.topic);
  }
  for (const { plan } of only(after.queries, before.queries)) {
    for (const { topic } of sourcesOf(plan)) await user.require("READ", topic);
  }
}

/** The sources whose topics are deleted with them. */
export function deletedSources({ statement, before, after }: Change): Source[] {
  return statement.kind === "drop" && statement.deleteTopic
    ? only(before.sources, after.sources)
    : [];
}

/** @returns The start offsets of a new query. */
export async function prepareChange(
  { statement, effect, before, after }: Change,
  user: SqlCluster,
  schemas: Schemas,
  server: SqlCluster,
): Promise<Job["starts"]> {
  if (statement.kind === "create") {
    for (const source of only(after.sources, before.sources)) {
      await prepareSource(source, user, schemas);
    }
  }
  if (effect.kind !== "query") return {};
  const { plan, sink } = effect.query;
  checkJoins(plan, await user.list());
  await provideTopic(user, sink, plan, server);
  await user.require("WRITE", sink.topic);
  await schemas.forWriting(sink);
  const reset = after.settingTexts.get("auto.offset.reset");
  const isNewStream = statement.kind === "createAs" && sink.what === "STREAM" &&
    !before.sources.has(sink.name);
  if (reset === undefined && isNewStream) await checkEmpty(sink, user);
  if (reset !== "latest") return {};
  // Fixed now, so that nothing is missed while the query starts, or its server is down.
  const starts: [string, number[]][] = [];
  for (const { topic } of sourcesOf(plan)) {
    starts.push([topic, await user.offsets(topic, "latest")]);
  }
  return Object.fromEntries(starts);
}

/** A stream that is dropped and created again would get its rows a second time. */
async function checkEmpty({ topic }: Source, user: SqlCluster): Promise<void> {
  const firsts = await user.offsets(topic, "earliest");
  const ends = await user.offsets(topic, "latest");
  if (ends.every((end, partition) => end === firsts[partition])) return;
  throw new SqlError(
    `topic ${topic} already has records, which the query may write again: ` +
      "SET 'auto.offset.reset'='latest' reads only new input, and 'earliest' reads all of it",
  );
}

async function prepareSource(
  source: Source,
  user: SqlCluster,
  schemas: Schemas,
): Promise<void> {
  await provideTopic(user, source, null);
  await user.require("READ", source.topic);
  const sides = [source.key, source.value].filter(isFramed);
  const isFirst = sides.every((side) =>
    schemas.store.latest(side.schemas.subject) === null
  );
  if (sides.length === 0 || !isFirst || source.isReadOnly) return;
  // Only a topic's writers may register its first schema.
  if (await may(user, "WRITE", source.topic)) await schemas.forWriting(source);
}

/** Without the setting, a push query reads a stream from its end, and a table from its start. */
export function startOf(
  { what }: Source,
  settings: SettingTexts,
): "earliest" | "latest" {
  const reset = settings.get("auto.offset.reset") ??
    (what === "TABLE" ? "earliest" : "latest");
  return reset === "earliest" ? reset : "latest";
}
