// Says which part of a topic the listed records are, and links to the records before and after them.

import { count, moment } from "../format.ts";
import { Choice, Form, useFields } from "../parts/form.tsx";
import { link, type Params } from "../place.ts";
import type { Output } from "../use_call.ts";
import {
  pageSizeOf,
  type Search,
  searchOf,
  startOf,
} from "./message_search.tsx";

interface Listed {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

interface PagesProps {
  readonly params: Params;
  /** In the order of the list. */
  readonly rows: readonly Listed[];
  /** The `--resume` of the next page, if a limit has stopped the search. */
  readonly next: string | undefined;
}

/** The last note of `kq consume --by-time`, if records are left. */
export const RESUME_NOTE = /continue with --resume (\S+)/;

/** The note of a list that the page has cut short. */
export const FULL_NOTE = /^Stopped at 50 MB/;

/** How many of the newest records are shown at first. */
export const NEWEST_ROWS = 1000;

/** Before a page's link, the key of the previous page's link in the tab's storage. `--resume` only leads forward. */
const PREVIOUS_KEY = "kq-previous-page ";

/** Whether the list lacks the end of the command's output. */
export function isCutShort({ isStopped, notes }: Output<unknown>): boolean {
  return isStopped || notes.some((note) => FULL_NOTE.test(note));
}

/** The `--resume` of the next page, if the search has one. */
export function nextOf(
  search: Search,
  found: Output<Listed>,
): string | undefined {
  if (!found.rows.length || !isCutShort(found)) {
    return found.notes.map((note) => RESUME_NOTE.exec(note)?.[1]).find(Boolean);
  }
  if (["end", "live"].includes(startOf(search))) return undefined;
  // A partition without a row continues where this page began.
  const offsets = new Map([
    ...[...search.resume.matchAll(/(\d+):(\d+)(?=,|$)/g)].map((
      [, partition, offset],
    ) => [Number(partition), Number(offset)] as const),
    ...found.rows.map((row) => [row.partition, row.offset + 1] as const),
  ]);
  return `${search.topic}:${[...offsets].map((each) => each.join(":"))}`;
}

/** What the list leaves out, if the command's own notes do not say it. */
export function coverageOf(
  search: Search,
  rows: readonly Listed[],
  hasNext: boolean,
): string | null {
  if (startOf(search) === "end") return coverageOfNewest(search, rows);
  if (hasNext) {
    return "“Newer records” continues the search. Each partition is read in the order of its offsets, so a later page can have earlier times.";
  }
  return search.resume ? "This is the last page of the search." : null;
}

/** The last records of a busy partition cover a shorter time than those of a quiet one. */
function coverageOfNewest(
  { last, text, where }: Search,
  rows: readonly Listed[],
): string | null {
  const scope = `the last ${count(Number(last))} records of each partition`;
  if (text || where) return `Only ${scope} were searched.`;
  const cut = [...Map.groupBy(rows, ({ partition }) => partition).values()]
    .filter((own) => own.length >= Number(last) && own[0].offset > 0);
  if (cut.length === 0) return null;
  const completeMs = Math.max(...cut.map(([first]) => first.timestamp));
  return `These are ${scope}.` +
    (rows.some(({ timestamp }) => timestamp < completeMs)
      ? ` Before ${
        moment(completeMs)
      }, the list lacks records of some partitions.`
      : "");
}

export function Pages(props: PagesProps) {
  const search = searchOf(props.params, false);
  const start = startOf(search);
  if (start === "live") return null;
  return start === "end" || start === "offset" && /^\d+$/.test(search.partition)
    ? <PartitionPages {...props} />
    : <SearchPages {...props} />;
}

/** Pages through all partitions of a search, in time order. */
function SearchPages({ params, next }: PagesProps) {
  const page = (resume?: string) => link("messages", { ...params, resume });
  const current = page(params.resume);
  const previous = sessionStorage.getItem(PREVIOUS_KEY + current);
  if (!params.resume && !next) return null;
  return (
    <Form onSubmit={() => {}}>
      {params.resume && <a class="button" href={page()}>First page</a>}
      {previous && <a class="button" href={previous}>Older records</a>}
      {next && (
        <a
          class="button"
          href={page(next)}
          onClick={() =>
            sessionStorage.setItem(PREVIOUS_KEY + page(next), current)}
        >
          Newer records
        </a>
      )}
    </Form>
  );
}

/** Pages through one partition by offsets, in both directions. New records do not shift such a page. */
function PartitionPages({ params, rows, next: resume }: PagesProps) {
  const [{ chosen }, bind] = useFields({ chosen: "" });
  const search = searchOf(params, false);
  const start = startOf(search);
  const partitions = [...new Set(rows.map(({ partition }) => partition))].sort((
    a,
    b,
  ) => a - b).map(String);
  const partition = partitions.includes(chosen)
    ? chosen
    : partitions[0] ?? search.partition;
  const offsetsIn = (part: readonly Listed[]) =>
    part.filter((row) => `${row.partition}` === partition)
      .map(({ offset }) => offset).sort((a, b) => a - b);
  const offsets = offsetsIn(rows);
  // The older page includes the rows behind “Show more”.
  const folded = offsetsIn(rows.slice(NEWEST_ROWS)).at(-1);
  // A page can be empty because of a filter or compaction, and still has neighbors.
  const first = start === "offset"
    ? Number(search.offset)
    : folded === undefined
    ? offsets[0]
    : folded + 1;
  if (partition === "" || first === undefined) return null;
  const next = resume
    ? Number(resume.split(":").at(-1))
    : offsets.length > 0
    ? offsets.at(-1)! + 1
    : start === "offset" && search.before
    ? Number(search.before)
    : null;
  const limit = start === "end" ? search.last : search.limit;
  const page = (offset: number, before = ""): string =>
    link("messages", {
      ...params,
      partition,
      from: "offset",
      offset: `${offset}`,
      before,
      limit,
      resume: "",
    });
  return (
    <Form onSubmit={() => {}}>
      {partitions.length > 1 && (
        <Choice
          label="Page through"
          of={partitions.map((each) => [each, `partition ${each}`])}
          {...bind("chosen")}
          value={partition}
        />
      )}
      {first > 0 && (
        <a
          class="button"
          href={page(Math.max(first - pageSizeOf(limit), 0), `${first}`)}
        >
          Older records
        </a>
      )}
      {next !== null && <a class="button" href={page(next)}>Newer records</a>}
    </Form>
  );
}
