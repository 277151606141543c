// /query, /query-stream and /ws/query: the rows of a SELECT, or the lines of a PRINT, as
// they come.

import { sum } from "../../../platform/base/sum.ts";
import { incompleteResult } from "../cluster/cluster.ts";
import { faultLines, skippedRecords } from "../engine/misfits.ts";
import { planFor } from "../engine/apply.ts";
import { isRecordQuery } from "../engine/record_query.ts";
import { openArrivals } from "../input/arrivals.ts";
import { printedLines } from "../input/print_topic.ts";
import { type QueryPlan, sourcesOf } from "../plan/query_plan.ts";
import type { Scope } from "../plan/scope.ts";
import { isOn } from "../plan/settings.ts";
import { WINDOW_BOUNDS } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import { fillVariables } from "../text/split_statements.ts";
import { parseStatements } from "../text/statements.ts";
import type { Query, StatementOf } from "../text/syntax.ts";
import { needsOrder, PushQuery } from "../topology/push_query.ts";
import type { Row } from "../../values/sql_type.ts";
import { startOf } from "./changes.ts";
import { checkPull, checkPullClauses, checkServed } from "./pull_checks.ts";
import { pulledRows } from "./pull_query.ts";
import { pulledKeys } from "./pulled_keys.ts";
import {
  type Asked,
  askedBy,
  type Call,
  parseBody,
  readBody,
  RequestError,
  requestError,
  statementError,
} from "./requests.ts";
import {
  DELIMITED_TYPE,
  formOf,
  type RowForm,
  rowWriter,
} from "./row_writer.ts";
import { storedSource, type StoredTable } from "./table_stores.ts";

const PUSHES_MAX = 100;
/** Limits on holding back a pull query's rows, so that its header can warn of skipped records. */
const HELD_LENGTH_MAX = 2 ** 20;
const HELD_MS_MAX = 1000;

/** A streaming response whose inputs are open. */
interface Stream {
  readonly contentType: string;
  /** Each is sent separately: many clients treat one chunk as one row. */
  readonly pieces: AsyncIterable<string>;
}

interface Opening {
  readonly call: Call;
  readonly asked: Asked;
  readonly form: RowForm;
  /** Aborted to end the response, and once it has ended. */
  readonly end: AbortController;
  /** The partitions that were skipped because they have no leader. */
  readonly offline: Set<string>;
}

export async function handleQuery(call: Call, path: string): Promise<void> {
  const { exchange } = call;
  const asked = await askedBy(
    call,
    await readBody(exchange),
    path === "query" ? "ksql" : "sql",
  );
  await sendStream(
    call,
    asked,
    formOf(path, exchange.header("accept")),
    (type) => exchange.begin(200, { "content-type": type }),
  );
}

export async function handleSocket(call: Call): Promise<void> {
  const { exchange } = call;
  exchange.begin(101, {});
  try {
    const body = parseBody(new URLSearchParams(exchange.query).get("request"));
    await sendStream(
      call,
      await askedBy(call, body, "ksql"),
      "messages",
      () => {},
    );
  } catch (error) {
    await exchange.write(JSON.stringify({ error: (error as Error).message }));
    exchange.end();
  }
}

/** A user who may read all sources of a query may close it. */
export async function closePush(
  { pushes, user }: Call,
  id: string,
): Promise<void> {
  const push = pushes.get(id);
  if (push === undefined) throw new RequestError(`there is no query ${id}`);
  for (const topic of push.topics) await user.require("READ", topic);
  push.end.abort();
}

async function sendStream(
  call: Call,
  asked: Asked,
  form: RowForm,
  begin: (contentType: string) => void,
): Promise<void> {
  const { exchange } = call;
  const end = new AbortController();
  if (exchange.gone.aborted) return;
  call.revoked.throwIfAborted();
  for (const cause of [exchange.gone, call.revoked]) {
    cause.addEventListener("abort", () => end.abort(), { signal: end.signal });
  }
  const offline = new Set<string>();
  try {
    const { contentType, pieces } = await openStream({
      call,
      asked,
      form,
      end,
      offline,
    })
      .catch((error) => {
        throw statementError(error, asked.text);
      });
    begin(contentType);
    for await (const piece of pieces) {
      if (exchange.gone.aborted) break;
      if (piece !== "") await exchange.write(piece);
    }
    exchange.end();
  } finally {
    end.abort();
  }
}

async function openStream(opening: Opening): Promise<Stream> {
  const { text, variables } = opening.asked;
  const parsed = parseStatements(fillVariables(text, variables));
  const statement = parsed.length === 1 ? parsed[0].statement : null;
  if (statement?.kind === "select") {
    return await openSelect(opening, statement.query);
  }
  if (statement?.kind === "print") return await openPrint(opening, statement);
  throw new SqlError("this takes one SELECT or PRINT; others go to /ksql");
}

function newId({ engine }: Call, prefix: string): string {
  return `${prefix}_${Math.floor(engine.sqlContext.world.random() * 2 ** 52)}`;
}

/** Lists and counts a query until it ends. */
function enlist(
  { call: { pushes }, asked, end }: Opening,
  id: string,
  topics: readonly string[],
): void {
  if (pushes.size >= PUSHES_MAX) {
    throw new RequestError(
      `${PUSHES_MAX} push queries run already; SHOW QUERIES lists them`,
      40003,
    );
  }
  pushes.set(id, { text: asked.text, topics, end });
  end.signal.addEventListener("abort", () => pushes.delete(id));
}

async function openPrint(
  opening: Opening,
  statement: StatementOf<"print">,
): Promise<Stream> {
  const { call, form, end, offline } = opening;
  const { topic, fromBeginning } = statement;
  if (call.exchange.path === "/query-stream" && form !== "lines") {
    throw new RequestError(`PRINT comes as ${DELIMITED_TYPE} alone`, 40600);
  }
  enlist(opening, newId(call, "transient_PRINT"), [topic]);
  await call.user.require("READ", topic);
  const input = await call.user.read(topic, {
    from: fromBeginning ? "earliest" : "latest",
    hasEnd: false,
    end: end.signal,
    offline,
  });
  const pieceOf = (line: string): string =>
    form === "messages" ? JSON.stringify(line) : `${line}\n`;
  async function* pieces() {
    if (form !== "messages") await call.exchange.write("");
    if (offline.size > 0) yield pieceOf(incompleteResult(offline));
    for await (
      const lines of printedLines(statement, input, call.engine.schemas)
    ) {
      if (call.revoked.aborted) break;
      yield* lines.map(pieceOf);
    }
    if (call.revoked.aborted) yield pieceOf(call.revoked.reason.message);
  }
  return { contentType: DELIMITED_TYPE, pieces: pieces() };
}

async function openSelect(opening: Opening, query: Query): Promise<Stream> {
  const { call, asked: { settings }, form, offline } = opening;
  const catalog = call.engine.catalogFor(settings);
  const isPull = query.emit === null;
  const isExtended = isPull && isOn(settings, "kq.sql.extensions");
  checkServed(query, isExtended);
  if (isPull && !isExtended) checkPullClauses(query);
  const plan = planFor(query, catalog, call.engine.sqlContext, false);
  if (isPull && !isExtended) checkPull(query, plan, catalog);
  const isScalable = isOn(settings, "ksql.query.push.v2.enabled") &&
    settings.get("auto.offset.reset") === "latest" && isRecordQuery(plan);
  const queryId = newId(
    call,
    isPull
      ? "query"
      : `${
        isScalable ? "SCALABLE_PUSH_QUERY" : "transient"
      }_${plan.source.name}`,
  );
  const topics = sourcesOf(plan).map(({ topic }) => topic);
  if (!isPull) enlist(opening, queryId, topics);
  for (const topic of topics) await call.user.require("READ", topic);
  const isStored = isPull && plan.source.what === "TABLE" &&
    plan.joins.length === 0;
  const keys = [
    ...plan.keys,
    ...plan.source.window === null ? [] : WINDOW_BOUNDS,
  ].map(({ name }) => name);
  const scope = call.engine.queries.scopeFor(queryId, settings);
  const { queries } = call.engine;
  // A stream joins the history of a table, which only the table's topic has.
  const stored = isPull && sourcesOf(plan).every(({ what }) => what === "TABLE")
    ? sourcesOf(plan).map((table) => ({
      table,
      state: queries.storedStateOf(table, catalog),
    }))
    : null;
  const staleness = queries.stalenessOf(sourcesOf(plan), catalog);
  // Before the rows are read, so that they are at least as current as this says.
  const catchingUp = isPull && staleness === null
    ? await queries.backlogOf(sourcesOf(plan), catalog)
    : undefined;
  const rows = stored === null
    ? await openRows(opening, plan, scope, isPull)
    : await openStoredRows(opening, plan, scope, stored);
  const warning = [
    offline.size > 0 ? incompleteResult(offline) : null,
    staleness,
  ].filter((text) => text !== null).join("; ") || undefined;
  const dropped = isPull
    ? await queries.dropsBefore(sourcesOf(plan), catalog)
    : undefined;
  const head = {
    queryId,
    isPull,
    keys: isStored ? keys : [],
    warning,
    dropped,
    catchingUp,
  };
  const writer = rowWriter(form, plan.columns, head);
  // These forms have no final message: in ksqlDB's protocol, an object after the header is an error.
  const hasOnlyRows = form === "lines" || form === "array";
  const takesWarnings = call.exchange.header("kq-final-warning") === "true";
  const wantsFinalWarning = hasOnlyRows && takesWarnings;
  async function* pieces() {
    const { clock } = call.engine.world;
    const heldUntilMs = clock.monotonicMs() + HELD_MS_MAX;
    /** The rows that wait for the header; `null` once it has been sent. */
    let held: string[] | null = isPull && hasOnlyRows && !wantsFinalWarning
      ? []
      : null;
    let heldLength = 0;
    const skippedSoFar = (): string | null =>
      isPull ? skippedRecords(scope.misfits.count, catalog.settingTexts) : null;
    const release = (): string[] => {
      if (held === null) return [];
      const texts = form === "lines" ? held : [held.join("")];
      held = null;
      const warned = {
        ...head,
        warning: warning ?? skippedSoFar() ?? undefined,
      };
      return [rowWriter(form, plan.columns, warned).head, ...texts];
    };
    let reportedCount = 0;
    const faultText = (): string => faultLines(scope).join("; ");
    /** The warning of a push query: at its first skipped record, and whenever the count has grown by `factor`. */
    const reportSkipped = (factor: number): string[] => {
      const count = scope.misfits.count + sum([...scope.drops?.values() ?? []]);
      if (
        isPull || !takesWarnings || count === reportedCount ||
        count < reportedCount * factor
      ) return [];
      reportedCount = count;
      return [writer.warned(faultText())];
    };
    if (held === null) yield writer.head;
    // The header of this form is only a list of columns.
    if (form === "messages" && warning !== undefined) {
      yield writer.warned(warning);
    }
    try {
      let count = 0;
      for await (const list of plan.limit === 0 ? [] : rows) {
        call.revoked.throwIfAborted();
        count += list.length;
        const texts = list.map(writer.row);
        if (held === null) {
          yield* isPull && form !== "lines" && form !== "messages"
            ? [texts.join("")]
            : [...texts, ...reportSkipped(2)];
          continue;
        }
        for (const text of texts) {
          held.push(text);
          heldLength += text.length;
        }
        if (
          heldLength >= HELD_LENGTH_MAX || clock.monotonicMs() >= heldUntilMs
        ) {
          yield* release();
        }
      }
      call.revoked.throwIfAborted();
      yield* release();
      const skipped = skippedSoFar();
      if (skipped !== null && wantsFinalWarning) yield writer.warned(skipped);
      yield* reportSkipped(1);
      yield writer.end(
        warning ?? skipped ??
          (isStored
            ? null
            : count === plan.limit
            ? "Limit Reached"
            : "Query Completed"),
        isPull ? undefined : faultText() || undefined,
      );
    } catch (error) {
      yield* release();
      yield writer.failed(requestError(error).entity);
    } finally {
      for (const line of isPull ? [] : faultLines(scope)) {
        call.engine.world.note(`${queryId}: ${line}`);
      }
    }
  }
  return { contentType: writer.contentType, pieces: pieces() };
}

async function openRows(
  { call: { engine, user }, asked: { settings }, end, offline }: Opening,
  plan: QueryPlan,
  scope: Scope,
  hasEnd: boolean,
): Promise<AsyncIterable<readonly Row[]>> {
  const arrivals = await openArrivals(sourcesOf(plan), {
    open: (source) =>
      user.read(source.topic, {
        from: hasEnd ? "earliest" : startOf(source, settings),
        hasEnd,
        end: end.signal,
        offline,
      }),
    schemas: engine.schemas,
    clock: engine.world.clock,
    hasEnd,
    isOrdered: hasEnd ? plan.joins.length > 0 : needsOrder(plan),
  });
  if (hasEnd) return pulledRows(plan, scope, arrivals);
  const isEager = settings.get("cache.max.bytes.buffering") === "0";
  return new PushQuery(plan, scope).rows(arrivals, isEager);
}

/** @param tables All sources of the pull query, in their order. */
async function openStoredRows(
  { call: { engine }, offline }: Opening,
  plan: QueryPlan,
  scope: Scope,
  tables: readonly StoredTable[],
): Promise<AsyncIterable<readonly Row[]>> {
  const sources = tables.map(storedSource);
  const isJoin = plan.joins.length > 0;
  const keys = isJoin ? null : pulledKeys(plan, scope);
  const arrivals = await openArrivals(sources, {
    open: (source) =>
      engine.tables.read(tables[sources.indexOf(source)], keys, scope, offline),
    schemas: engine.schemas,
    clock: engine.world.clock,
    hasEnd: true,
    isOrdered: false,
  });
  // A store has each key once, so the rows of a single table can go out as they are read.
  const source = isJoin
    ? sources[0]
    : { ...sources[0], what: "STREAM" as const };
  const joins = plan.joins.map((join, index) => ({
    ...join,
    source: sources[index + 1],
  }));
  return pulledRows({ ...plan, source, joins }, scope, arrivals);
}
