// An operation history: the clients' requests, the responses, and the records they saw,
// as JSON lines that survive a kill of their writer.
//
//   {"id":"c1:7","kind":"send","process":"c1","atMs":12.5,"outcome":"info",…}
//   {"id":"c1:7","outcome":"ok","endMs":14.1,"offsets":[40,41]}
//
// One line is written before an operation begins, and a second one adds the outcome once
// it is known. An operation with only the first line has an unknown outcome: it may have
// happened, or may still happen. Each value is sent once per history, so any value that
// is read can be traced to its send.
//
// Source: the histories of Jepsen's Kafka workload.

/** `fail`: has not happened, and never will. `info`: unknown. */
export type Outcome = "ok" | "fail" | "info";

interface Common {
  readonly id: string;
  /** One run of a client; the calls of one process are sequential. */
  readonly process: string;
  /** When it began, in milliseconds of a clock that all processes share. */
  readonly atMs: number;
  /** When its outcome was known; `Infinity` if it never was. */
  readonly endMs: number;
  readonly outcome: Outcome;
}

interface Place {
  readonly topic: string;
  readonly partition: number;
}

/** Values for one partition, in order. */
export interface Send extends Common, Place {
  readonly kind: "send";
  /** `null` outside a transaction. */
  readonly transaction: string | null;
  readonly values: readonly string[];
  /** As acknowledged, in the order of `values`; empty if they are not known. */
  readonly offsets: readonly number[];
}

/** A request to end a transaction. A transaction whose commit was never requested counts as aborted. */
export interface End extends Common {
  readonly kind: "end";
  readonly transaction: string;
  readonly isCommit: boolean;
}

/** Records of one partition that a reader received. */
export interface Poll extends Common, Place {
  readonly kind: "poll";
  readonly isolation: "read_committed" | "read_uncommitted";
  /** A new session begins when the reader seeks or its assignment changes. */
  readonly session: string;
  /** The reader's group; `null` if it has none. */
  readonly group: string | null;
  readonly offsets: readonly number[];
  readonly values: readonly string[];
}

/** An offset commit of a group. */
export interface Commit extends Common, Place {
  readonly kind: "commit";
  readonly group: string;
  /** `null` outside a transaction. */
  readonly transaction: string | null;
  readonly offset: number;
}

/** A fetch of a group's committed offset; -1 for none. */
export interface Committed extends Common, Place {
  readonly kind: "committed";
  readonly group: string;
  readonly offset: number;
}

/** The end offsets of a partition at one moment; -1 for one that was not requested. */
export interface Ends extends Common, Place {
  readonly kind: "ends";
  readonly lastStable: number;
  readonly highWatermark: number;
  readonly logEnd: number;
}

export type Operation = Send | End | Poll | Commit | Committed | Ends;

type WithoutCommon<T> = T extends Common ? Omit<T, keyof Common> : never;
/** An operation as its writer reports it. */
export type NewOperation = WithoutCommon<Operation>;

/** Writes the history of one process. */
export class HistoryWriter {
  readonly #process: string;
  readonly #nowMs: () => number;
  readonly #write: (line: string) => void;
  #nextNumber = 0;

  /** @param write Receives a line without its newline; the line must outlive the process. */
  constructor(
    process: string,
    nowMs: () => number,
    write: (line: string) => void,
  ) {
    this.#process = process;
    this.#nowMs = nowMs;
    this.#write = write;
  }

  /** Records the start of an operation, and returns its id. */
  begin(operation: NewOperation): string {
    return this.#put({ atMs: this.#nowMs(), ...operation }, "info");
  }

  /** Records the outcome of an operation. */
  end(
    id: string,
    outcome: Outcome,
    more: { readonly offsets?: readonly number[] } = {},
  ): void {
    this.#write(JSON.stringify({ id, outcome, endMs: this.#nowMs(), ...more }));
  }

  /** Records a completed operation, which began just now unless `atMs` is given. */
  note(operation: NewOperation & { readonly atMs?: number }): void {
    const endMs = this.#nowMs();
    this.#put({ atMs: endMs, endMs, ...operation }, "ok");
  }

  #put(operation: object, outcome: Outcome): string {
    const id = `${this.#process}:${this.#nextNumber++}`;
    const process = this.#process;
    this.#write(JSON.stringify({ id, process, outcome, ...operation }));
    return id;
  }
}

/**
 * Reads the history of one or more processes. Skips a last line that a kill has
 * truncated.
 *
 * @returns Operations in the order in which they began.
 */
export function readHistory(lines: Iterable<string>): Operation[] {
  const operations = new Map<string, Operation>();
  for (const line of lines) {
    if (!line.endsWith("}")) continue;
    const entry = JSON.parse(line) as
      & { readonly id: string }
      & Partial<
        Operation
      >;
    const before = operations.get(entry.id);
    operations.set(
      entry.id,
      {
        ...before ?? { endMs: Infinity },
        ...entry,
      } as Operation,
    );
  }
  return [...operations.values()].sort((a, b) => a.atMs - b.atMs);
}
