// A broker that can be killed and restarted on the same port and data.

import { kqCommand } from "../kq_process.ts";
import { ManagedProcess } from "../process.ts";
import { freeMachinePorts, signalMachine } from "./machine.ts";
import { waitForBroker } from "./single_broker.ts";

/** A listener's address, and the address that it advertises. */
export interface Listening {
  readonly name: string;
  readonly address: string;
  readonly advertised: string;
}

/** The flags that pass `key=value` settings to a broker. */
export function overrideFlags(settings: readonly string[]): string[] {
  return settings.flatMap((each) => ["--override", each]);
}

/** A broker that is killed and restarted on the same port and data. */
export class BrokerProcess {
  readonly address: string;
  readonly port: number;
  readonly dataDirectory: string;
  /** The stderr of every process that ran as this broker. */
  readonly logFile: string;
  /** The command that starts kq; it may change while the broker is stopped. */
  kq: readonly string[] = kqCommand();
  readonly #directory: string;
  readonly #overrides: readonly string[];
  readonly #listeners: Listening[];
  readonly #within: readonly string[];
  readonly #brokerCount: number;
  #process: ManagedProcess | null = null;

  /**
   * @param overrides `key=value` settings besides the port and the data directory.
   * @param place A different host, and the command prefix that runs commands there.
   * @param brokerCount `brokers.per.machine`. All of them are killed and paused together.
   */
  constructor(
    directory: string,
    overrides: readonly string[],
    place: { readonly host: string; readonly within: readonly string[] } = {
      host: "127.0.0.1",
      within: [],
    },
    protocol = "PLAINTEXT",
    brokerCount = 1,
  ) {
    this.#directory = directory;
    this.#overrides = brokerCount === 1
      ? overrides
      : [...overrides, `brokers.per.machine=${brokerCount}`];
    this.#brokerCount = brokerCount;
    this.#within = place.within;
    this.dataDirectory = `${directory}/data`;
    this.logFile = `${directory}/broker.err`;
    this.port = freeMachinePorts(1, brokerCount);
    this.address = `${place.host}:${this.port}`;
    this.#listeners = [{
      name: protocol,
      address: this.address,
      advertised: this.address,
    }];
  }

  /** Adds a listener that advertises `advertised`, from the next start on. */
  addListener(listener: Listening): void {
    this.#listeners.push(listener);
  }

  get pid(): number {
    return this.#process!.pid;
  }

  get logDirectories(): string[] {
    return [this.dataDirectory];
  }

  /** Starts the process, and does not wait until it listens. */
  spawn(): Promise<void> {
    const command = this.command([
      ...this.#listenerSettings(),
      `log.dirs=${this.logDirectories.join(",")}`,
      ...this.#overrides,
    ]);
    this.#process = new ManagedProcess([...this.#within, ...command], {
      out: `${this.#directory}/broker.out`,
      err: this.logFile,
    });
    return Promise.resolve();
  }

  /** Starts it, and waits until it listens. */
  async start(): Promise<void> {
    await this.spawn();
    const [hostname] = this.address.split(":");
    const acceptsConnections = async () => {
      const connection = await Deno.connect({ hostname, port: this.port })
        .catch(() => null);
      connection?.close();
      return connection !== null;
    };
    await this.#process!.waitUntilReady("the broker", acceptsConnections, {
      timeoutMs: 120_000,
      intervalMs: 10,
    });
  }

  /** Waits for a Metadata response. Needs a plaintext listener on loopback. */
  untilResponds(): Promise<void> {
    return waitForBroker(this.#process!, this.port);
  }

  /** The command that starts it with these `key=value` settings. */
  protected command(settings: readonly string[]): string[] {
    return [...this.kq, "broker", "start", ...overrideFlags(settings)];
  }

  #listenerSettings(): string[] {
    const listed = (key: "address" | "advertised") =>
      this.#listeners.map((each) => `${each.name}://${each[key]}`).join(",");
    const [{ name: protocol }] = this.#listeners;
    const protocols = this.#listeners.map(({ name }) => `${name}:${protocol}`);
    const listeners = `listeners=${listed("address")}`;
    if (protocols.length === 1 && protocol === "PLAINTEXT") return [listeners];
    return [
      listeners,
      `advertised.listeners=${listed("advertised")}`,
      `listener.security.protocol.map=${protocols.join(",")}`,
    ];
  }

  /** Whether it has exited by itself. */
  get hasEnded(): boolean {
    return this.#process?.hasEnded ?? false;
  }

  /** Its last log output. */
  get lastWords(): string {
    const text = Deno.readTextFileSync(this.logFile);
    return text.trimEnd().split("\n").at(-1)!;
  }

  signal(signal: "SIGSTOP" | "SIGCONT" | "SIGKILL"): void {
    if (this.#process === null) return;
    if (this.#brokerCount > 1) signalMachine(this.#process, signal);
    else this.#process.signal(signal);
  }

  async end(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    if (signal === "SIGKILL") this.signal(signal);
    await this.#process?.end(signal);
    this.#process = null;
  }
}
