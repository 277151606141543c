// A cluster of three brokers with sample data: orders, unusual records, groups, ACLs.

import { equal } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { RunningKq } from "../../core/testing/running_kq.ts";

/** A name with markup, quotes, a new line and a control code; and how it is shown. */
export const ODD_NAME = '<b>x</b> "it\'s"\n\x1b[2J';
export const ODD_SHOWN = '<b>x</b> "it\'s"\\n\\u001b[2J';

const ORDER_COUNT = 600;
/** The orders are a second apart, starting at this time. */
export const FIRST_ORDER_MS = Math.floor(Date.now() / 1000 - 3600) * 1000;

const KEYS = [
  "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
  "super.users=User:ANONYMOUS",
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=1",
  "group.initial.rebalance.delay.ms=0",
  "http.console=write",
];

const ODD_RECORDS = [
  { key: "gone", value: null },
  { key: null, value: "" },
  { key: "bytes", value: { base64: "/wABAmtx" } },
  { key: ODD_NAME, value: ODD_NAME, headers: [{ key: ODD_NAME, value: null }] },
  { key: "long", value: '{"id":9007199254740993}' },
];

function order(id: number) {
  const city = ["Lisbon", "Oslo", "Kyoto", "Quito"][id % 4];
  return {
    timestamp: FIRST_ORDER_MS + id * 1000,
    key: `customer-${id % 37}`,
    value: JSON.stringify({
      order: { id, total: id * 137 % 9000 / 100, paid: id % 5 > 0 },
      city,
      items: [`sku-${id % 11}`],
    }),
    headers: [{ key: "source", value: id % 3 === 0 ? "app" : "web" }],
  };
}

export class Shop {
  readonly #port = freePorts(5);
  readonly #address = `127.0.0.1:${this.#port}`;
  readonly url = `http://127.0.0.1:${this.#port + 3}/`;
  readonly #running = new Map<string, RunningKq>();

  constructor(
    private readonly executable: string,
    private readonly folder: string,
  ) {}

  async start(): Promise<void> {
    const overriding = (keys: string[]) =>
      keys.map((key) => `--override=${key}`);
    const cluster = this.#keep(
      "cluster",
      `cluster start --brokers 2 --port ${this.#port} --console-port ${
        this.#port + 3
      }`,
      `--data=${this.folder}`,
      ...overriding(KEYS),
    );
    const [, coordinators] = await cluster.until(/coordinators on (\S+),/);
    await this.#keep(
      "broker 3",
      "broker start",
      ...overriding([
        ...KEYS,
        "broker.id=3",
        `zookeeper.connect=${coordinators}`,
        `log.dirs=${this.folder}/third`,
        `listeners=PLAINTEXT://127.0.0.1:${this.#port + 2}`,
      ]),
    ).until(/ready on/);
    await this.#fill();
    this.#keep(
      "producer",
      `perf produce clicks --throughput 100 -s 900 -X linger.ms=200 -b ${this.#address}`,
    );
    await this.#keep(
      "consumer",
      `consume clicks -g analytics -f %p -b ${this.#address} -X`,
      `client.id=${ODD_NAME}`,
    ).until(/^\d/m);
  }

  /** Stops some of its processes, or all. */
  async stop(names = [...this.#running.keys()].reverse()): Promise<void> {
    for (const name of names) {
      await this.#running.get(name)!.stop();
      this.#running.delete(name);
    }
  }

  /** Runs a command that must succeed. @returns Its output. */
  async kq(line: string, stdin = "", ...more: string[]): Promise<string> {
    const words = [...line.split(" "), ...more];
    // What follows `--` belongs to another program.
    const flagsEnd = words.includes("--") ? words.indexOf("--") : words.length;
    const { exitCode, stdout, stderr } = await runCommand(
      words.toSpliced(flagsEnd, 0, "-b", this.#address),
      { stdin },
    );
    equal(exitCode, 0, stderr);
    return stdout;
  }

  /** The output of a line pasted into a shell. */
  async pasted(line: string): Promise<string> {
    const { stdout } = await new Deno.Command("bash", {
      args: ["-c", `kq() { command "$0" "$@"; }; ${line}`, this.executable],
    }).output();
    return new TextDecoder().decode(stdout);
  }

  #keep(name: string, line: string, ...more: string[]): RunningKq {
    const running = new RunningKq(
      [...line.split(" "), ...more],
      this.executable,
    );
    this.#running.set(name, running);
    return running;
  }

  async #fill(): Promise<void> {
    const lines = (records: object[]) =>
      records.map((each) => `${JSON.stringify(each)}\n`).join("");
    await this.kq("wait cluster --brokers 3");
    await this.kq("topic create orders -p 3 -r 3 -c retention.ms=86400000");
    await this.kq("topic create clicks --replica-assignment 1:2,2:1");
    await this.kq("topic create attachments copies --replica-assignment 1:2");
    await this.kq("topic create sessions --replica-assignment 1,3");
    await this.kq(
      "produce orders -i ndjson",
      lines(Array.from({ length: ORDER_COUNT }, (_, id) => order(id))),
    );
    await this.kq("produce attachments -i ndjson", lines(ODD_RECORDS));
    await this.kq(
      "offset reset billing --topic orders --to-offset 100 --execute",
    );
    await this.kq(
      "offset reset --topic attachments --topic sessions --to-earliest --execute",
      "",
      ODD_NAME,
    );
    await this.kq("user create alice");
    await this.kq("acl add alice read write --topic ord --prefix");
    await this.kq("acl add bob write --topic orders --deny");
    await this.kq("quota set --user alice produce=1MB/s");
  }
}
