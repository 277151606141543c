// Saves all matches of a search to a file, also those of its other pages. It reads them again,
// because a listed record may have been erased since.

import { useEffect, useRef, useState } from "preact/hooks";
import type { Call } from "../../core/platform/base/command_call.ts";
import { run } from "../api.ts";
import { counted } from "../format.ts";
import {
  callOf,
  isDecoding,
  OFFSETS_TOPIC,
  type Search,
  startOf,
} from "./message_search.tsx";
import { encodeFlagOf, type Side } from "./topic_schemas.ts";

interface Place {
  readonly partition: number;
  readonly offset: number;
}

interface ExportProps {
  readonly search: Search;
  /** In the order in which they were read. */
  readonly listed: readonly Place[];
  /** Whether the search has no other matches. */
  readonly isWhole: boolean;
  /** The sides that have a schema. */
  readonly sides: readonly Side[];
  /** Gets the progress or the result. */
  readonly onNote: (note: string) => void;
}

/** A browser may keep blobs on disk, so the lines go there in parts of this size. */
const PART_CHARACTERS = 1e6;

export function Export(
  { search, listed, isWhole, sides, onNote }: ExportProps,
) {
  const [isRunning, setIsRunning] = useState(false);
  const running = useRef<AbortController | undefined>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const isLive = startOf(search) === "live";
  const start = async (of: Search) => {
    const name = `${search.topic}.ndjson`;
    // The same call would find newer records by now.
    const only = isLive || isWhole && startOf(search) === "end" ? listed : null;
    const { signal } = running.current = new AbortController();
    setIsRunning(true);
    try {
      const { parts, count } = await readAll(
        wholeCall(of, only),
        only,
        signal,
        onNote,
      );
      save(name, parts);
      onNote(`Exported ${counted(count, "record")}.`);
    } catch (error) {
      const reason = signal.aborted ? "." : `: ${(error as Error).message}`;
      onNote(`Nothing was exported${reason}`);
    }
    setIsRunning(false);
  };
  if (isRunning) {
    return (
      <button type="button" onClick={() => running.current!.abort()}>
        Cancel the export
      </button>
    );
  }
  const button = (name: string, title: string, of: Search) => (
    <button
      type="button"
      disabled={listed.length === 0 && (isWhole || isLive)}
      title={title}
      onClick={() => start(of)}
    >
      {name}
    </button>
  );
  const stored = !isDecoding(search) ? search : withoutDecoding(search);
  return (
    <>
      {stored &&
        button("Export as ndjson", "For kq produce TOPIC -i ndjson", stored)}
      {isDecoding(search) && button(
        "Export decoded ndjson",
        sides.length > 0
          ? `For kq produce TOPIC -i ndjson --encode ${encodeFlagOf(sides)}`
          : "Has the decoded text, not the stored bytes",
        search,
      )}
    </>
  );
}

/** The search that prints the stored bytes of the same matches, if there is one. A search decodes only schemas by itself. */
function withoutDecoding(search: Search): Search | false {
  const { text, where, keyType, valueType, topic } = search;
  return !((text || where) &&
    (keyType || valueType || topic === OFFSETS_TOPIC)) &&
    { ...search, decode: "", keyType: "", valueType: "" };
}

/** @param only Limits the read to the partitions of these records, from the first of each. */
function wholeCall(search: Search, only: readonly Place[] | null): Call {
  const whole = { ...search, limit: "", scan: "", resume: "" };
  if (only === null) return callOf(whole)!;
  const firsts = [...Map.groupBy(only, ({ partition }) => partition).values()]
    .map(([first]) => first);
  return callOf({
    ...whole,
    from: "beginning",
    partition: firsts.map(({ partition }) => partition).join(),
    resume: `${search.topic.trim()}:${firsts.map(keyOf)}`,
  })!;
}

function keyOf({ partition, offset }: Place): string {
  return `${partition}:${offset}`;
}

/**
 * @param only Leaves out all other records.
 * @throws {Error} Unless the command has read everything.
 */
async function readAll(
  call: Call,
  only: readonly Place[] | null,
  signal: AbortSignal,
  onNote: (note: string) => void,
): Promise<{ parts: Blob[]; count: number }> {
  const parts: Blob[] = [], lines: string[] = [];
  let count = 0, size = 0, lastNote = "";
  const wanted = only && new Set(only.map(keyOf));
  const showProgress = () => onNote(`Exporting: ${counted(count, "record")}…`);
  for await (const event of run(call, signal, showProgress)) {
    if ("out" in event) {
      if (wanted && !wanted.has(keyOf(JSON.parse(event.out)))) continue;
      count++;
      lines.push(event.out);
      if (count === wanted?.size) break;
      size += event.out.length;
      if (size < PART_CHARACTERS) continue;
      parts.push(blobOf(lines.splice(0)));
      size = 0;
    } else if ("err" in event) lastNote = event.err.trim();
    else if (event.exitCode !== 0) throw new Error(lastNote);
  }
  return { parts: [...parts, blobOf(lines)], count };
}

function blobOf(lines: readonly string[]): Blob {
  return new Blob(lines.map((line) => `${line}\n`));
}

function save(name: string, parts: Blob[]): void {
  const anchor = document.createElement("a");
  anchor.download = name;
  anchor.href = URL.createObjectURL(
    new Blob(parts, { type: "application/x-ndjson" }),
  );
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), 10_000);
}
