// What `kq run`, its test cluster and the commands that run jobs need beyond a Host: other programs and a temporary directory.

import { restoreCallerEnv } from "./caller_env.ts";
import type { ChildProcess, Job, JobOptions, JobStarter } from "../host.ts";
import { hostError } from "./error.ts";
import { fileNameOf, splitSearchPath, withSlashes } from "../paths.ts";
import { openInputFile, unreadBytesOf } from "./job_input.ts";
import { isWindows } from "./system.ts";
import { type SpawnedJob, WindowsJobRunner } from "./windows_jobs.ts";

const WINDOWS_EXTENSIONS = [".com", ".exe", ".bat", ".cmd"];

/** Creates a directory that only this user can read. */
export function makeTempDirectory(prefix: string): string {
  try {
    return withSlashes(Deno.makeTempDirSync({ prefix }));
  } catch (error) {
    throw hostError("create a temporary directory", error);
  }
}

/**
 * Starts a program on this process's standard streams, with additional variables.
 *
 * @throws {HostError} If it cannot be started.
 */
export function startCommand(
  [program, ...args]: readonly string[],
  env: Readonly<Record<string, string>>,
): Pick<ChildProcess, "ended" | "signal"> {
  restoreCallerEnv();
  try {
    const child = new Deno.Command(withExtension(program), {
      args,
      env,
      stdin: "inherit",
    })
      .spawn();
    return {
      ended: child.status.then(({ code }) => code),
      signal: (name) => {
        // The console sends its events to the program too, and a signal would kill it.
        if (isWindows() && name !== "SIGKILL") return;
        try {
          child.kill(name);
        } catch (error) {
          // It has already exited.
          if (!(error instanceof TypeError)) throw error;
        }
      },
    };
  } catch (error) {
    throw hostError(`run ${JSON.stringify(program)}`, error);
  }
}

/**
 * Reads `+ID` and `-ID` as process groups start and end. Its input ends when this process
 * does, even by SIGKILL; it then ends the groups that are left.
 */
const WATCHDOG = `
groups=' '
while read -r line; do
  id=\${line#?}
  case $line in
  +*) groups="$groups$id " ;;
  *) groups="\${groups%% $id *} \${groups#* $id }" ;;
  esac
done
[ "$groups" != ' ' ] || exit 0
for id in $groups; do kill -TERM "-$id"; done
sleep 1
for id in $groups; do kill -KILL "-$id"; done`;

/** Returns a starter of jobs that do not outlive this process. @throws {HostError} */
export function createJobRunner(): JobStarter {
  return isWindows() ? new WindowsJobRunner(spawnWithInput) : new JobRunner();
}

/** Starts each job in a process group. */
export class JobRunner implements JobStarter {
  readonly #watchdog: Deno.ChildProcess;
  readonly #lines: WritableStreamDefaultWriter<Uint8Array>;

  /** @throws {HostError} If there is no shell. */
  constructor() {
    restoreCallerEnv();
    this.#watchdog = spawnDetached(["/bin/sh", "-c", WATCHDOG], {
      stdout: "null",
      stderr: "null",
    });
    this.#lines = this.#watchdog.stdin.getWriter();
  }

  /**
   * Starts a program in a process group of its own, which Ctrl-C does not reach.
   *
   * @param input Its standard input.
   * @throws {HostError} If it cannot be started.
   */
  start(
    words: readonly string[],
    env: Readonly<Record<string, string>>,
    input: Uint8Array,
    options?: JobOptions,
  ): Job {
    const { child, unreadBytes } = spawnWithInput(words, env, input, options);
    this.#notify(`+${child.pid}`);
    return {
      unreadBytes,
      ended: child.status.then(({ code }) => {
        this.#notify(`-${child.pid}`);
        return code;
      }),
      signal: (name) => {
        try {
          Deno.kill(-child.pid, name);
          return true;
        } catch {
          // All have exited, or the rest belong to another user.
          return false;
        }
      },
    };
  }

  /** Ends the jobs that still run. */
  async close(): Promise<void> {
    await this.#lines.close().catch(() => {});
    await this.#watchdog.status;
  }

  #notify(line: string): void {
    // Jobs also run if the watchdog was killed.
    this.#lines.write(new TextEncoder().encode(`${line}\n`)).catch(() => {});
  }
}

/**
 * Passes the input as a file if possible. A pipe ends early if this process is killed, and the
 * program would take the truncated input for a whole one.
 */
function spawnWithInput(
  words: readonly string[],
  env: Readonly<Record<string, string>>,
  input: Uint8Array,
  { watchesInput = false }: JobOptions = {},
): SpawnedJob {
  const fd = openInputFile(input, watchesInput);
  if (fd === null) {
    const child = spawnDetached(words, { env });
    const writer = child.stdin.getWriter();
    // The write fails if the program exits with more input left than the pipe holds.
    const unreadBytes = writer.write(input).then(() => writer.close())
      .then(() => 0, () => input.length);
    return { child, unreadBytes };
  }
  const close = () => process.getBuiltinModule("node:fs").closeSync(fd);
  let unreadBytes: Promise<number> | undefined;
  try {
    // Deno accepts a file descriptor here, but its types do not have that yet.
    const stdin = fd as unknown as "inherit";
    const child = spawnDetached(words, { env, stdin });
    if (watchesInput) {
      unreadBytes = child.status.then(() => unreadBytesOf(fd)).finally(close);
    }
    return { child, unreadBytes };
  } finally {
    if (unreadBytes === undefined) close();
  }
}

function spawnDetached(
  [program, ...args]: readonly string[],
  options: Deno.CommandOptions,
): Deno.ChildProcess {
  try {
    return new Deno.Command(withExtension(program), {
      stdin: "piped",
      ...options,
      args,
      // On Windows, a detached program would lose the console.
      detached: !isWindows(),
    }).spawn();
  } catch (error) {
    throw hostError(`run ${JSON.stringify(program)}`, error);
  }
}

/** Whether a path, or a name on the search path, is an executable file. */
export function isExecutable(program: string, searchPath: string): boolean {
  return findExecutable(program, searchPath) !== undefined;
}

/** On Windows, `.\gradlew` means `.\gradlew.bat`. The runtime would look only for `.exe` and `.com`. */
function withExtension(program: string): string {
  if (!isWindows()) return program;
  return findExecutable(program, Deno.env.get("PATH") ?? "")?.replaceAll(
    "/",
    "\\",
  ) ?? program;
}

function findExecutable(
  program: string,
  searchPath: string,
): string | undefined {
  const paths = program !== fileNameOf(program)
    ? [program]
    // On Windows, an empty entry does not mean the working directory.
    : splitSearchPath(searchPath).filter((folder) => folder || !isWindows())
      .map((folder) => `${folder || "."}/${program}`);
  const lacksExtension = isWindows() &&
    !WINDOWS_EXTENSIONS.some((end) => program.toLowerCase().endsWith(end));
  return paths.flatMap((path) =>
    lacksExtension ? WINDOWS_EXTENSIONS.map((end) => path + end) : path
  ).find((path) => {
    try {
      const { isFile, mode } = Deno.statSync(path);
      return isFile && (isWindows() || ((mode ?? 0) & 0o111) !== 0);
    } catch {
      return false;
    }
  });
}
