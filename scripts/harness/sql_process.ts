// An SQL server that is killed and restarted on the same port and state.

import { freePorts } from "../../core/testing/free_ports.ts";
import { SqlClient } from "../../core/testing/fixtures/sql_client.ts";
import { kqCommand } from "./kq_process.ts";
import { ManagedProcess } from "./process.ts";

export class SqlProcess {
  readonly #address = `127.0.0.1:${freePorts()}`;
  readonly client = new SqlClient(`http://${this.#address}`);
  /** The command that starts kq; it may change while the server is stopped. */
  kq: readonly string[] = kqCommand();
  #process: ManagedProcess | null = null;

  /** @param directory Its state directory; its output goes to a file beside it. */
  constructor(
    readonly directory: string,
    readonly broker: string,
    readonly flags: readonly string[] = [],
  ) {}

  get pid(): number {
    return this.#process!.pid;
  }

  async start(): Promise<void> {
    const log = `${this.directory}.log`;
    const started = this.#process = new ManagedProcess([
      ...this.kq,
      ...["sql", "server", "-b", this.broker, "--listen", this.#address],
      ...["--state-dir", this.directory, ...this.flags],
    ], { out: log, err: log });
    await started.waitUntilReady("the SQL server", () => this.client.isUp());
  }

  async kill(signal: Deno.Signal = "SIGKILL"): Promise<void> {
    await this.#process?.end(signal);
  }
}
