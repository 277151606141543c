// kq zk watch

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { isCsv, type OutputFormat } from "../../core/tools/cli/args/flags.ts";
import {
  type Cell,
  cellGuard,
  csvLine,
  printable,
  toYaml,
} from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import type { ZooKeeperClient } from "../../core/client/zookeeper/zookeeper_client.ts";
import type { ZnodeEvent } from "../../core/platform/coordination/znode_client.ts";
import {
  checkPath,
  dataFields,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";
import { isZkError } from "../../core/platform/wire/zookeeper/errors.ts";

const FORMATS = [
  "table",
  "ndjson",
  "json",
  "yaml",
  "csv",
  "raw-csv",
  "name",
] as const;
const COLUMNS = [{ field: "time" }, { field: "event" }, { field: "path" }];
/** How often to check whether the output still has a reader. */
const LOOK_MS = 1000;
const SILENCE: ZnodeEvent["type"][] = ["deleted", "childrenChanged"];

export default command({
  details: `
    Prints each event until stopped: created, dataChanged, deleted and childrenChanged. With -r,
    also watches all descendants, and reports a change of children as an event on the child.`,
  args: [{ name: "PATH", doc: "A znode; it need not exist yet" }],
  flags: {
    recursive: {
      kind: "switch",
      short: "r",
      doc: "Also watch all descendants",
    },
    data: {
      kind: "switch",
      doc: "Include the data as read when the event arrives (JSON formats)",
    },
    count: {
      kind: "whole",
      short: "n",
      min: 1,
      value: "N",
      doc: "Stop after N changes",
    },
    output: {
      kind: "choice",
      short: "o",
      of: FORMATS,
      default: "table",
      value: "FORMAT",
      doc: "Output format",
    },
    ...zkFlags,
  },
  permissions: null,
  examples: [
    "kq zk watch /controller",
    "kq zk watch -r /brokers -o ndjson --data",
  ],
  finishesItself: true,
  run: (context, { flags, args }) => {
    const path = checkPath(args[0]);
    return withZooKeeper(
      context,
      flags,
      (client) => new Watching(context, client, flags).run(path),
    );
  },
});

interface WatchFlags {
  readonly recursive: boolean;
  readonly data: boolean;
  readonly count: number | undefined;
  readonly output: (typeof FORMATS)[number];
}

class Watching {
  readonly #context: CommandContext;
  readonly #client: ZooKeeperClient;
  readonly #flags: WatchFlags;
  readonly #done = Promise.withResolvers<number>();
  #printed: Promise<void> = Promise.resolve();
  #eventCount = 0;

  constructor(
    context: CommandContext,
    client: ZooKeeperClient,
    flags: WatchFlags,
  ) {
    this.#context = context;
    this.#client = client;
    this.#flags = flags;
  }

  async run(path: string): Promise<number> {
    const { interrupted, note, out } = this.#context;
    const { recursive, output } = this.#flags;
    const stop = () =>
      this.#done.resolve(
        interrupted.reason === "SIGINT" ? ExitCode.INTERRUPTED : ExitCode.DONE,
      );
    interrupted.addEventListener("abort", stop);
    if (interrupted.aborted) stop();
    if (isCsv(output)) {
      await out.line(COLUMNS.map(({ field }) => field).join(","));
    }
    await this.#client.addWatch(
      path,
      { isRecursive: recursive },
      (event) => this.#seen(event),
    );
    // Not earlier: a server may close the connection on a request that it does not know.
    this.#client.onState((state) => {
      if (state === "disconnected") note("the connection was lost");
      if (state === "connected") note("reconnected");
      if (state === "expired") {
        this.#done.reject(
          new ExitError(
            ExitCode.UNREACHABLE,
            "the session has expired: changes may have been missed",
          ),
        );
      }
    });
    note(`watching ${path}`);
    const stopLooking = this.#lookForReader();
    try {
      const exitCode = await this.#done.promise;
      await this.#printed;
      return exitCode;
    } finally {
      stopLooking();
    }
  }

  /** Ends the command if its output has no reader, even if no change arrives. */
  #lookForReader(): () => void {
    const { host: { clock }, out } = this.#context;
    const look = () => {
      try {
        out.checkReader();
        cancel = clock.after(LOOK_MS, look);
      } catch (error) {
        this.#done.reject(error);
      }
    };
    let cancel = clock.after(LOOK_MS, look);
    return () => cancel();
  }

  #seen(event: ZnodeEvent): void {
    const { count } = this.#flags;
    if (count !== undefined && this.#eventCount >= count) return;
    const isLast = ++this.#eventCount === count;
    const time = new Date(this.#context.host.clock.wallMs()).toISOString();
    // Requested now, printed in order.
    const data = this.#dataOf(event);
    this.#printed = this.#printed.then(async () => {
      await this.#print(time, event, await data);
      if (isLast) this.#done.resolve(ExitCode.DONE);
    });
    this.#printed.catch((error) => this.#done.reject(error));
  }

  async #dataOf({ type, path }: ZnodeEvent) {
    if (!this.#flags.data || SILENCE.includes(type)) return {};
    try {
      const { data, stat } = await this.#client.get(path);
      return { ...dataFields(data), version: stat.version };
    } catch (error) {
      if (isZkError(error, "NO_NODE", "NO_AUTH")) return {};
      throw error;
    }
  }

  async #print(
    time: string,
    { type, path }: ZnodeEvent,
    data: { readonly [name: string]: Cell },
  ): Promise<void> {
    const { out } = this.#context;
    const row = { time, event: type, path, ...data };
    await out.text(await textOf(out, this.#flags.output, row));
    await out.flush();
  }
}

async function textOf(
  out: CommandContext["out"],
  output: OutputFormat,
  row: { readonly [name: string]: Cell } & {
    readonly time: string;
    readonly event: string;
    readonly path: string;
  },
): Promise<string> {
  switch (output) {
    case "json":
    case "ndjson":
      return `${JSON.stringify(row)}\n`;
    case "yaml":
      return `---\n${await toYaml(row)}`;
    case "csv":
    case "raw-csv":
      return `${csvLine(row, COLUMNS, cellGuard(out, output))}\n`;
    case "name":
      return `${row.path}\n`;
    default: {
      const path = printable(row.path);
      return `${row.time}  ${row.event.padEnd(15)}  ${path}\n`;
    }
  }
}
