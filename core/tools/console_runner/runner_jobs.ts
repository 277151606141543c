// The runner's side: runs the commands that its broker sends, concurrently.
//
// A job has no environment and no access to files, so it cannot pick up the profile or
// credentials of the user who started the broker.

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { Serial } from "../../platform/base/serial.ts";
import { KIB } from "../../platform/base/units.ts";
import { run, type World } from "../cli/run.ts";
import {
  type Disk,
  type Host,
  HostError,
  type Process,
} from "../../platform/host/host.ts";
import { inputLines } from "../../platform/host/input_lines.ts";
import { type Call, flagsIn } from "../../platform/base/command_call.ts";
import type { CallEvent } from "../../broker/features/console/call.ts";
import {
  type Job,
  type Order,
  TOKEN_PATH,
} from "../../broker/features/console/runner_orders.ts";
import type { PreviewRecorder } from "../cli/preview.ts";
import { namedFlags } from "./named_flags.ts";

/** The most output that the broker handles in one turn. */
const PIECE_BYTES = 64 * KIB;

/** Executes the broker's requests until standard input ends. @returns The exit code. */
export async function runJobs(
  { host, process, table }: World,
): Promise<number> {
  const jobs = new Map<number, JobProcess>();
  const output = new Serial();
  /** The last job of each `turn`, until it has ended. */
  const turns = new Map<string, Promise<void>>();
  const begin = async (id: number, job: Job, earlier?: Promise<void>) => {
    const tell = (event: CallEvent) => {
      const line = encodeUtf8(`${id} ${JSON.stringify(event)}\n`);
      // If the broker has exited, the input ends as well.
      output.run(() => process.writeStdout(line)).catch(() => {});
    };
    const own = new JobProcess(tell, job.input);
    jobs.set(id, own);
    await earlier;
    if (!own.stdoutHasReader()) return void jobs.delete(id);
    let undo: readonly Call[] | undefined;
    let recorder: PreviewRecorder | undefined;
    const exitCode = await run(job.words, {
      host: hostOf(host, job),
      process: own,
      table,
      onUndo: (steps) => undo = steps,
      onPreview: (given) => recorder = given,
    });
    tell({
      exitCode,
      undo,
      preview: recorder?.preview,
      ...recorder?.isOutdated && { isOutdated: true },
      namedFlags: await namedFlags(table, job.words, own.flagNames),
    });
    jobs.delete(id);
  };
  const enqueue = (id: number, job: Job): void => {
    const { turn } = job;
    if (turn === undefined) return void begin(id, job);
    const ended: Promise<void> = begin(id, job, turns.get(turn)).finally(() => {
      if (turns.get(turn) === ended) turns.delete(turn);
    });
    turns.set(turn, ended);
  };
  for await (const line of inputLines(process)) {
    const order: Order = JSON.parse(line);
    if (order.kind === "run") enqueue(order.id, order.job);
    else jobs.get(order.id)?.[order.kind]();
  }
  return 0;
}

function reject(): never {
  throw new HostError("permission", "The console has no files or processes");
}

const NO_DISK = new Proxy({} as Disk, {
  get: (_, name) => name === "stat" ? () => null : reject,
});

function hostOf(host: Host, { token = "" }: Job): Host {
  return {
    ...host,
    disk: NO_DISK,
    // The only other file is one that the broker names: the trusted certificates.
    readFile: (path) =>
      path === TOKEN_PATH ? encodeUtf8(token) : host.readFile(path),
  };
}

/** The process as one job sees it. */
class JobProcess implements Process {
  readonly id = 0;
  readonly workingDirectory = "/";
  readonly stdinIsTerminal = false;
  readonly stdoutIsTerminal = false;
  readonly stderrIsTerminal = false;
  /** A page shows the user's own part of the cluster, with a warning. */
  readonly env = (name: string) => name === "KQ_ALLOW_HIDDEN" ? "1" : undefined;
  readonly envNames = () => [];
  readonly residentBytes = () => 0;
  readonly onSignal = () => () => {};
  readonly startAnother = reject;
  readonly startDaemon = reject;
  readonly terminate = reject;
  readonly #decoder = new TextDecoder();
  readonly #stopped = Promise.withResolvers<void>();
  #hasReader = true;
  /** The words on standard error that look like a flag of this command. */
  readonly flagNames = new Set<string>();
  /** Releases the next piece of output. */
  more = () => {};

  #input: Uint8Array;

  constructor(
    private readonly tell: (event: CallEvent) => void,
    input?: string,
  ) {
    this.#input = encodeUtf8(input === undefined ? "" : `${input}\n`);
  }

  readStdin(target: Uint8Array): Promise<number | null> {
    const piece = this.#input.subarray(0, target.length);
    target.set(piece);
    this.#input = this.#input.subarray(piece.length);
    return Promise.resolve(piece.length || null);
  }

  stop(): void {
    this.#hasReader = false;
    this.#stopped.resolve();
    this.more();
  }

  async writeStdout(bytes: Uint8Array): Promise<void> {
    for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
      if (!this.#hasReader) {
        throw new HostError("closed", "The browser has gone");
      }
      const piece = bytes.subarray(start, start + PIECE_BYTES);
      this.tell({ out: this.#decoder.decode(piece, { stream: true }) });
      await new Promise<void>((more) => this.more = more);
    }
  }

  stdoutHasReader(): boolean {
    return this.#hasReader;
  }

  writeStderr(bytes: Uint8Array): void {
    const err = decodeUtf8Lossy(bytes);
    for (const name of flagsIn(err)) this.flagNames.add(name);
    this.tell({ err });
  }

  onParentEnded(run: () => void): void {
    this.#stopped.promise.then(run);
  }
}
