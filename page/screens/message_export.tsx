// Saves all matches of a search to a file, also those of its other pages.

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

interface ExportProps {
  readonly search: Search;
  /** The listed records, as `kq consume` printed them. */
  readonly lines: readonly string[];
  /** Whether the search has no other matches. */
  readonly isWhole: boolean;
  /** The sides that have a schema. */
  readonly sides: readonly Side[];
  /** Gets the progress or the result. */
  readonly onNote: (note: string) => void;
}

/** A browser may keep blobs on disk, so the lines go there in parts of this size. */
const PART_CHARACTERS = 1e6;

export function Export({ search, lines, isWhole, sides, onNote }: ExportProps) {
  const [isRunning, setIsRunning] = useState(false);
  const running = useRef<AbortController | undefined>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const isLive = startOf(search) === "live";
  const start = async (of: Search) => {
    const name = `${search.topic}.ndjson`;
    if (of === search && (isWhole || isLive)) {
      return save(name, [blobOf(lines)]);
    }
    const { signal } = running.current = new AbortController();
    setIsRunning(true);
    try {
      const { parts, count } = await readAll(wholeCall(of), signal, onNote);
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
      disabled={lines.length === 0 && (isWhole || isLive)}
      title={title}
      onClick={() => start(of)}
    >
      {name}
    </button>
  );
  const stored = !isDecoding(search)
    ? search
    : !isLive && withoutDecoding(search);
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

function wholeCall(search: Search): Call {
  return callOf({ ...search, limit: "", scan: "", resume: "" })!;
}

/** @throws {Error} Unless the command has read everything. */
async function readAll(
  call: Call,
  signal: AbortSignal,
  onNote: (note: string) => void,
): Promise<{ parts: Blob[]; count: number }> {
  const parts: Blob[] = [], lines: string[] = [];
  let count = 0, size = 0, lastNote = "";
  const showProgress = () => onNote(`Exporting: ${counted(count, "record")}…`);
  for await (const event of run(call, signal, showProgress)) {
    if ("out" in event) {
      count++;
      lines.push(event.out);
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
