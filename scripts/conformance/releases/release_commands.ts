// Runs kq's commands on a server, and holds the files and sessions that they need.

import { type Admin, createAdmin } from "../../../core/client/admin.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { eventually } from "../../../core/testing/wait_until.ts";
import { signalUnlessExited } from "../../harness/process.ts";

/** The result of a finished command. */
interface Said {
  readonly code: number;
  readonly out: string;
  /** Only the errors. */
  readonly err: string;
  readonly stderr: string;
}

/** A command that did not produce the result that a row needs. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly err: string;

  constructor(args: readonly string[], { code, err }: Said) {
    super(`kq ${args.join(" ")} ended with ${code}: ${err}`);
    this.err = err;
  }
}

const LIMIT_MS = 150_000;
/** Enough for a server that has to share its machine. */
const PATIENCE = ["--timeout", "60s"];

/** The server that a row runs against. */
export class CommandScene {
  readonly bootstrap: string;
  readonly zookeeper: string | null;
  readonly dataDirectory: string;
  /** For files that commands read. */
  readonly work: string;

  constructor(parts: {
    readonly port: number;
    readonly zookeeperPort: number | null;
    readonly dataDirectory: string;
    readonly work: string;
  }) {
    this.bootstrap = `127.0.0.1:${parts.port}`;
    this.zookeeper = parts.zookeeperPort === null
      ? null
      : `127.0.0.1:${parts.zookeeperPort}`;
    this.dataDirectory = parts.dataDirectory;
    this.work = parts.work;
  }

  /**
   * Runs a command and returns its output.
   *
   * @param input Its standard input.
   * @throws {CommandError} If its exit code is not 0.
   */
  async kq(args: readonly string[], input = ""): Promise<string> {
    const said = await this.#run(args, input);
    if (said.code !== 0) throw new CommandError(args, said);
    return said.out;
  }

  /** Runs a command and returns its JSON output. */
  async json<T>(args: readonly string[]): Promise<T> {
    return JSON.parse(await this.kq([...args, "-o", "json"]));
  }

  /**
   * Runs a command that is expected to fail, and returns its result.
   *
   * @throws {CommandError} If it has a different exit code.
   */
  async ending(code: number, args: readonly string[]): Promise<Said> {
    const said = await this.#run(args, "");
    if (said.code !== code) throw new CommandError(args, said);
    return said;
  }

  /** Runs a command whose exit code may be any. */
  attempt(args: readonly string[]): Promise<Said> {
    return this.#run(args, "");
  }

  /**
   * Runs a long-running command until `check` stops throwing.
   *
   * @throws {CommandError} If it exits earlier, or with a code other than 0.
   */
  async serving(
    args: readonly string[],
    check: () => Promise<unknown>,
  ): Promise<void> {
    const stop = new AbortController();
    let hasEnded = false;
    const ended = this.#run(args, "", stop.signal)
      .finally(() => hasEnded = true);
    const failure = await eventually(check, { shouldGiveUp: () => hasEnded })
      .then(() => null, (error: Error) => error);
    stop.abort();
    const said = await ended;
    if (said.code !== 0) throw new CommandError(args, said);
    if (failure !== null) throw failure;
  }

  async #run(
    args: readonly string[],
    input: string,
    signal?: AbortSignal,
  ): Promise<Said> {
    const child = new Deno.Command(Deno.env.get("KQ") ?? "scripts/kq", {
      args: [
        ...args,
        ...isOffline(args) ? [] : PATIENCE,
      ],
      env: {
        KQ_BOOTSTRAP_SERVER: this.bootstrap,
        ...this.zookeeper ? { KQ_ZOOKEEPER: this.zookeeper } : {},
        NO_COLOR: "1",
      },
      signal,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const timer = setTimeout(
      () => signalUnlessExited(child, "SIGTERM"),
      LIMIT_MS,
    );
    // A command that reads no input may have exited already.
    const written = new Blob([input]).stream().pipeTo(child.stdin)
      .catch(() => {});
    const { code, stdout, stderr } = await child.output();
    clearTimeout(timer);
    await written;
    const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
    return {
      code,
      out: text(stdout),
      err: errorText(text(stderr)),
      stderr: text(stderr),
    };
  }
}

/** Only the errors, without notes such as how a time was interpreted. */
function errorText(err: string): string {
  return err.split("\n").filter((line) => line.startsWith("kq "))
    .join("\n").trim();
}

/** Commands that read files accept no timeout. */
function isOffline([group, command]: readonly string[]): boolean {
  return group === "log" && command !== "dirs";
}

export async function withAdmin<T>(
  { bootstrap }: CommandScene,
  job: (admin: Admin) => Promise<T>,
): Promise<T> {
  const admin = createAdmin(denoHost(), { "bootstrap.servers": bootstrap });
  try {
    return await job(admin);
  } finally {
    admin.close();
  }
}
