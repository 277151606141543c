// Checks that a change and its undo file leave a cluster as it was, in the simulator or on
// real brokers. A real shell parses the file, and this process runs the commands.

import { deepEqual, equal, ok } from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { type Admin, createAdmin } from "../../../client/admin.ts";
import { ConfigResourceType } from "../../../client/admin/types.ts";
import { throwFirst } from "../../../client/results.ts";
import { readWhole } from "../../../platform/host/replace_file.ts";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { type Host, sleep } from "../../../platform/host/host.ts";
import { readKind } from "../../../tools/inventory/inventory.ts";
import { runCommand } from "../../fixtures/command_world.ts";
import { SimRandom } from "../../sim/random.ts";
import {
  type CommandInput,
  NAMES,
  TOPICS,
  UNDO_CASES,
  type UndoCase,
} from "./undo_cases.ts";

/** The calls of kq that a shell makes for a script or a line. */
export function callsOfScript(
  script: string,
): { words: string[]; stdin: string }[] {
  const recorder =
    `exec 3>&1; kq() { { printf '%s\\0' "$@"; cat; printf '\\1'; } >&3; }`;
  const { code, stdout, stderr } = new Deno.Command("sh", {
    args: ["-c", `${recorder}\n${script}`],
    stdin: "null",
  }).outputSync();
  equal(code, 0, decodeUtf8(stderr));
  return decodeUtf8(stdout).split("\x01").slice(0, -1).map((call) => {
    const words = call.split("\0");
    return { stdin: words.pop()!, words };
  });
}

/** Brokers report a change a moment after they acknowledge it. */
const SETTLE_MS = 700;
const POLLS_MAX = 30;
/** A random change may happen to change nothing. */
const DRAWS_MAX = 8;

export class UndoTrial implements Disposable {
  readonly #admin: Admin;

  /** @param path Where to write the undo files. */
  constructor(
    private readonly host: Host,
    private readonly bootstrap: string,
    private readonly path: string,
  ) {
    this.#admin = createAdmin(
      host,
      new Map([["bootstrap.servers", bootstrap]]),
    );
  }

  [Symbol.dispose](): void {
    this.#admin.close();
  }

  /** Creates the topics, and groups whose offsets may be missing, out of range or have metadata. */
  async fill(seed: number): Promise<void> {
    const random = new SimRandom(seed);
    await this.#kq("topic create", {
      args: TOPICS,
      flags: ["--replica-assignment=1:2,2:1"],
    });
    for (const topic of TOPICS) {
      await this.#kq("produce", {
        args: [topic],
        flags: ["--partitioner=round-robin"],
        stdin: "a\n".repeat(10),
      });
    }
    for (const group of NAMES) {
      const offsets = TOPICS.flatMap((topic) =>
        [0, 1].map((partition) => ({
          topic,
          partition,
          offset: random.pick([1, 2, 99]),
          metadata: random.pick(["", "", ...NAMES]),
        }))
      ).filter((_, index) => index === 0 || random.chance(0.5));
      throwFirst(await this.#admin.alterGroupOffsets(group, offsets));
    }
    await this.#kq("offset seek", {
      args: ["queue", "orders:0", "1"],
      flags: ["--share", "--execute"],
    });
  }

  /** Makes a random change with this command, and undoes it. */
  async check(command: string, seed: number): Promise<void> {
    const random = new SimRandom(seed);
    for (let draw = 0; draw < DRAWS_MAX; draw++) {
      if (await this.#changeAndUndo(command, UNDO_CASES[command](random))) {
        return;
      }
    }
    ok(false, `kq ${command} changes nothing with seed ${seed}`);
  }

  /** @returns Whether the command has changed anything. */
  async #changeAndUndo(command: string, change: UndoCase): Promise<boolean> {
    const { host, path } = this;
    if (host.disk.stat(path) !== null) host.disk.remove(path);
    for (const step of change.setup ?? []) await this.#kq(...step);
    const before = await this.#state();
    await this.#kq(command, {
      ...change,
      flags: [...change.flags ?? [], `--undo-file=${path}`],
    });
    const isChanged = !isDeepStrictEqual(await this.#state(), before);
    const script = decodeUtf8(readWhole(host.disk, path)!);
    for (const { words, stdin } of callsOfScript(script)) {
      await this.#run(words, stdin);
    }
    let after = await this.#state();
    for (
      let poll = 0;
      poll < POLLS_MAX && !isDeepStrictEqual(after, before);
      poll++
    ) after = await this.#state();
    const difference = {
      lost: [...before.difference(after)],
      added: [...after.difference(before)],
    };
    deepEqual(
      difference,
      { lost: [], added: [] },
      `kq ${command}: ${JSON.stringify(difference)} after\n${script}`,
    );
    for (const step of change.cleanup ?? []) await this.#kq(...step);
    return isChanged;
  }

  #kq(
    command: string,
    { flags = [], args = [], stdin }: CommandInput,
  ): Promise<void> {
    return this.#run([
      ...command.split(" "),
      "-b",
      this.bootstrap,
      "--timeout=60s",
      ...flags,
      "--",
      ...args,
    ], stdin);
  }

  async #run(
    words: readonly string[],
    stdin: string | undefined,
  ): Promise<void> {
    const { exitCode, stderr } = await runCommand(words, {
      host: this.host,
      stdin,
    });
    equal(exitCode, 0, `kq ${words.join(" ")}: ${stderr}`);
  }

  /** The inventory, with the groups, the reassignments and the brokers' settings, as one text per fact. */
  async #state(): Promise<Set<string>> {
    const admin = this.#admin;
    await sleep(this.host.clock, SETTLE_MS);
    const brokers = await admin.describeConfigs(
      ["", "1", "2", "3"].map((name) => ({
        type: ConfigResourceType.broker,
        name,
      })),
    );
    const topics = await admin.describeTopics(
      (await admin.listTopics({ includeInternal: true })).map(({ name }) =>
        name
      ),
    );
    const facts = [
      ...topics.flatMap(({ partitions }) => partitions).map((
        { topic, partition, replicas },
      ) => [topic, partition, replicas]),
      ...[
        ...await readKind(admin, "topics") ?? [],
        ...await readKind(admin, "groups") ?? [],
      ].flatMap((each) =>
        [...each.settings.own].map((
          key,
        ) => [
          "group" in each ? each.group : each.name,
          key,
          each.settings.all.get(key),
        ])
      ),
      ...await readKind(admin, "records") ?? [],
      ...await readKind(admin, "offsets") ?? [],
      ...await readKind(admin, "acls") ?? [],
      ...(await readKind(admin, "quotas") ?? []).flatMap(({ entity, values }) =>
        Object.entries(values).map((quota) => [entity, quota])
      ),
      ...(await admin.listGroups()).map(({ group }) => group),
      ...await admin.listPartitionReassignments(),
      ...brokers.flatMap(({ resource, entries }) =>
        entries.map((
          { name, value, source },
        ) => [resource.name, name, value, source])
      ),
    ];
    return new Set(facts.map((fact) => JSON.stringify(fact)));
  }
}
