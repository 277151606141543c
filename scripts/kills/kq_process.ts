// Processes of kq, started from source, to be killed: brokers and members of
// groups. What they print goes to files, as nothing of it may be lost with them.

import { freePorts } from "../../core/testing/free_ports.ts";

const ROOT = new URL("../../", import.meta.url).pathname;
const RUN = [
  "run",
  "--quiet",
  "--no-prompt",
  "--cached-only",
  "--frozen",
  "-A",
  "--config",
  `${ROOT}deno.json`,
];

/** What runs a script of the project, given by its path from the root. */
export function denoCommand(script: string): string[] {
  return [Deno.execPath(), ...RUN, `${ROOT}${script}`];
}

/** Starts a process that appends its output and diagnostics to files; they are there at once. */
export function spawnInto(
  { out, err }: { readonly out: string; readonly err: string },
  command: readonly string[],
  env: Record<string, string> = {},
): Deno.ChildProcess {
  // On a busy machine somebody reads them before the shell has had its turn.
  for (const path of [out, err]) {
    Deno.writeTextFileSync(path, "", { append: true });
  }
  // The shell becomes the process, under the same id.
  const script = 'out=$1 err=$2; shift 2; exec "$@" >>"$out" 2>>"$err"';
  return new Deno.Command("sh", {
    args: ["-c", script, "sh", out, err, ...command],
    env,
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
}

/** A process to be killed. */
export class KilledProcess {
  readonly #child: Deno.ChildProcess;
  #hasEnded = false;

  /** @param files Where output and diagnostics go; both are appended to. */
  constructor(
    command: readonly string[],
    files: { readonly out: string; readonly err: string },
  ) {
    this.#child = spawnInto(files, command);
    this.#child.status.then(() => this.#hasEnded = true);
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Its exit code, once it has ended by itself. */
  get finished(): Promise<number> {
    return this.#child.status.then(({ code }) => code);
  }

  signal(signal: Deno.Signal): void {
    if (!this.#hasEnded) this.#child.kill(signal);
  }

  /** Ends it, and waits until it has; gives its exit code. */
  async end(signal: "SIGKILL" | "SIGTERM"): Promise<number> {
    this.signal(signal);
    return (await this.#child.status).code;
  }
}

export class KqProcess extends KilledProcess {
  /** @param args What follows `kq`. */
  constructor(
    args: readonly string[],
    files: { readonly out: string; readonly err: string },
  ) {
    super([...denoCommand("main.ts"), ...args], files);
  }
}

/** Where a broker listens, and where it sends clients that come there. */
export interface Listening {
  readonly name: string;
  readonly address: string;
  readonly advertised: string;
}

/** A broker that is killed and started again on the same port and data. */
export class BrokerProcess {
  readonly address: string;
  readonly #directory: string;
  readonly #overrides: readonly string[];
  readonly #listeners: Listening[];
  readonly #within: readonly string[];
  #process: KilledProcess | null = null;

  /**
   * @param overrides `key=value`, beside the port and the data.
   * @param place Another host than this one, and the command that runs others there.
   */
  constructor(
    directory: string,
    overrides: readonly string[],
    place: { readonly host: string; readonly within: readonly string[] } = {
      host: "127.0.0.1",
      within: [],
    },
    protocol = "PLAINTEXT",
  ) {
    this.#directory = directory;
    this.#overrides = overrides;
    this.#within = place.within;
    this.address = `${place.host}:${freePorts()}`;
    this.#listeners = [{
      name: protocol,
      address: this.address,
      advertised: this.address,
    }];
  }

  /** Listens there, too, from the next start on, and sends clients on to `advertised`. */
  addListener(listener: Listening): void {
    this.#listeners.push(listener);
  }

  /** Starts it, and waits until it listens. */
  async start(): Promise<void> {
    const listed = (key: "address" | "advertised") =>
      this.#listeners.map((each) => `${each.name}://${each[key]}`).join(",");
    const [{ name: protocol }] = this.#listeners;
    const protocols = this.#listeners.map(({ name }) => `${name}:${protocol}`);
    const overrides = [
      `listeners=${listed("address")}`,
      `advertised.listeners=${listed("advertised")}`,
      `listener.security.protocol.map=${protocols.join(",")}`,
      `log.dirs=${this.#directory}/data`,
      ...this.#overrides,
    ];
    const started = this.#process = new KilledProcess(
      [
        ...this.#within,
        ...this.command(),
        ...overrides.flatMap((each) => ["--override", each]),
      ],
      {
        out: `${this.#directory}/broker.out`,
        err: `${this.#directory}/broker.err`,
      },
    );
    const [hostname, port] = this.address.split(":");
    const untilMs = performance.now() + 120_000;
    for (;;) {
      try {
        (await Deno.connect({ hostname, port: Number(port) })).close();
        return;
      } catch (error) {
        if (started.hasEnded || performance.now() > untilMs) throw error;
        await pause(10);
      }
    }
  }

  /** What starts it, and takes `--override`. */
  protected command(): string[] {
    return [...denoCommand("main.ts"), "broker", "start"];
  }

  /** Whether it has ended by itself. */
  get hasEnded(): boolean {
    return this.#process?.hasEnded ?? false;
  }

  /** The last that it has said. */
  get lastWords(): string {
    const text = Deno.readTextFileSync(`${this.#directory}/broker.err`);
    return text.trimEnd().split("\n").at(-1)!;
  }

  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    this.#process?.signal(signal);
  }

  async end(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    await this.#process?.end(signal);
    this.#process = null;
  }
}

export function pause(delayMs: number): Promise<void> {
  return new Promise((done) => setTimeout(done, delayMs));
}

/** Numbers in `--name` flags; the rest of `defaults` stays. */
export function numberFlags<T extends { readonly [name: string]: number }>(
  args: readonly string[],
  defaults: T,
): T {
  const values: { [name: string]: number } = { ...defaults };
  for (let i = 0; i < args.length; i += 2) {
    const name = args[i].replace(/^--/, "");
    const value = Number(args[i + 1]);
    if (!(name in defaults) || !Number.isInteger(value)) {
      console.error(
        `usage: ${
          Object.keys(defaults).map((key) => `[--${key} N]`).join(" ")
        }`,
      );
      Deno.exit(2);
    }
    values[name] = value;
  }
  return values as T;
}
