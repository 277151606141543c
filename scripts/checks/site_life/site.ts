// The administrator's shell, and the guide's machines as folders and loopback ports.

import { fileURLToPath } from "node:url";
import { existsSync } from "node:fs";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { pause } from "../../../core/testing/wait_until.ts";
import { kqCommand } from "../../harness/kq_process.ts";
import type { ObjectServer } from "../../harness/object_servers.ts";

export const TIMEOUT_MS = 300_000;
const STAND_INS = fileURLToPath(new URL("bin", import.meta.url));
const HOSTS = ["kq1", "kq2", "kq3", "kq4"];

export class GuideSite implements AsyncDisposable {
  /** The first of each host's four ports. */
  readonly ports: readonly number[];
  /** What the guide says, and what stands for it here. */
  readonly #names: (readonly [shown: string, local: string])[];

  constructor(readonly work: string, store: ObjectServer) {
    const first = freePorts(4 * HOSTS.length);
    this.ports = HOSTS.map((_, index) => first + 4 * index);
    this.#names = [
      ...this.ports.flatMap((port, index) =>
        [
          [`${HOSTS[index]}:9092`, `127.0.0.1:${port}`],
          [`${HOSTS[index]}:9404`, `127.0.0.1:${port + 2}`],
          [`${HOSTS[index]}:8081`, `127.0.0.1:${port + 3}`],
          [HOSTS[index], `127.0.0.1-${port}`],
        ] as const
      ),
      ["https://s3.example.com", store.endpoint],
      ["YOUR_KEY_ID", store.env.AWS_ACCESS_KEY_ID],
      ["YOUR_SECRET_KEY", store.env.AWS_SECRET_ACCESS_KEY],
    ];
    Deno.mkdirSync(`${work}/bin`);
    const words = kqCommand().map((word) => `'${word}'`).join(" ");
    Deno.writeTextFileSync(
      `${work}/bin/kq`,
      `#!/bin/sh\nexec ${words} "$@"\n`,
      { mode: 0o755 },
    );
    this.write("shell-state", "");
  }

  get servers(): string[] {
    return this.ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
  }

  read(name: string): string {
    return Deno.readTextFileSync(`${this.work}/${this.#localize(name)}`);
  }

  write(name: string, text: string): void {
    Deno.writeTextFileSync(`${this.work}/${name}`, this.#localize(text));
  }

  /**
   * Runs a command of the guide. Variables and functions stay for the next one.
   *
   * @returns Its output, with the guide's names.
   */
  async run(command: string): Promise<string> {
    const { work } = this;
    const line = command.startsWith("kq cluster init")
      ? command.replaceAll(/kq\d/g, "$&:9092")
      : command;
    const script = `exec 2>&1; . ./shell-state; set -a -o pipefail
      ${this.#localize(line)}
      code=$?; { declare -px; declare -f; } >shell-state; exit $code`;
    const { code, stdout } = await new Deno.Command("timeout", {
      args: [`${TIMEOUT_MS / 1000}`, "bash", "-c", script],
      cwd: work,
      stdin: "null",
      clearEnv: true,
      env: {
        PATH: `${work}/bin:${STAND_INS}:${Deno.env.get("PATH")}`,
        HOME: Deno.env.get("HOME") ?? work,
        SITE_WORK: work,
        XDG_CONFIG_HOME: work,
        AWS_CONFIG_FILE: "/dev/null",
        AWS_EC2_METADATA_DISABLED: "true",
      },
    }).output();
    const output = this.#names.reduce(
      (text, [shown, local]) =>
        text.replaceAll(`${local}  `, `${shown.padEnd(local.length)}  `)
          .replaceAll(local, shown),
      new TextDecoder().decode(stdout),
    )
      .replaceAll(`${work}/`, "").replaceAll(/machines\/kq\d/g, "").trimEnd();
    if (code !== 0) throw new Error(`${command}: exit code ${code}\n${output}`);
    return output;
  }

  async killNodes(): Promise<void> {
    const running = (): string[] =>
      HOSTS.map((host) => `${this.work}/machines/${this.#localize(host)}/pid`)
        .filter((path) => existsSync(path));
    for (const path of running()) {
      try {
        Deno.kill(JSON.parse(Deno.readTextFileSync(path)), "SIGKILL");
      } catch {
        // It has exited.
      }
    }
    for (let count = 0; count < 100 && running().length > 0; count++) {
      await pause(200);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.killNodes();
  }

  #localize(text: string): string {
    return this.#names.reduce(
      (text, [shown, local]) => text.replaceAll(shown, local),
      text,
    );
  }
}
