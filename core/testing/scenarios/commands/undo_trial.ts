// Checks that a change and its undo file leave a cluster as it was, in the simulator or on
// real brokers. A real shell parses the file, and this process runs the commands.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { type Admin, createAdmin } from "../../../client/admin.ts";
import { ConfigResourceType } from "../../../client/admin/types.ts";
import { throwFirst } from "../../../client/results.ts";
import { readWhole } from "../../../platform/host/replace_file.ts";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { type Host, sleep } from "../../../platform/host/host.ts";
import { readKind } from "../../../tools/inventory/inventory.ts";
import {
  type CommandResult,
  runCommand,
} from "../../fixtures/command_world.ts";
import { SimRandom } from "../../sim/random.ts";
import {
  type CommandInput,
  NAMES,
  TOPICS,
  type UndoCase,
  undoCaseOf,
} from "./undo_cases.ts";
import { Outage } from "./outage.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";
import { run } from "../../../tools/cli/run.ts";
import { commands } from "../../../../commands/mod.ts";

/** Such an undo file fails after its warnings. */
const RESTORES_NOTHING = /cannot restore.*\nexit 1\n$/;

/** The calls of kq that a shell makes for a script or a line. */
export function callsOfScript(
  script: string,
  shell: "sh" | "bash" = "sh",
): { words: string[]; stdin: string }[] {
  const recorder =
    `exec 3>&1; kq() { { printf '%s\\0' "$@"; cat; printf '\\1'; } >&3; }`;
  const { code, stdout, stderr } = new Deno.Command(shell, {
    args: ["-c", `${recorder}\n${script}`],
    stdin: "null",
  }).outputSync();
  equal(
    code,
    RESTORES_NOTHING.test(script) ? 1 : 0,
    decodeUtf8(stderr),
  );
  return decodeUtf8(stdout).split("\x01").slice(0, -1).map((call) => {
    const words = call.split("\0");
    return { stdin: words.pop()!, words };
  });
}

/** Brokers report a change a moment after they acknowledge it. */
const SETTLE_MS = 700;
const POLLS_MAX = 30;
/** A random change may happen to change nothing. */
const DRAWS_MAX = 20;
const WRITES_MAX = 8;
const INTERRUPT_MS = 20_000;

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
      const change = await undoCaseOf(command, random);
      if (await this.#changeAndUndo(command, change)) return;
    }
    ok(false, `kq ${command} changes nothing with seed ${seed}`);
  }

  /** Like `check`, but the network fails before and after each write of the change. */
  async checkFailures(command: string, seed: number): Promise<void> {
    const { host, path } = this;
    for (let writeCount = 0; writeCount < WRITES_MAX; writeCount++) {
      for (const isDelivered of [false, true]) {
        const outage = new Outage(
          host,
          { writeCount, isDelivered },
          () => host.disk.stat(path) !== null,
        );
        await this.#changeAndUndo(
          command,
          await undoCaseOf(command, new SimRandom(seed)),
          outage,
        );
        if (!outage.hasBegun) return;
      }
    }
  }

  async #attempt(
    command: string,
    change: UndoCase,
    outage?: Outage,
  ): Promise<CommandResult> {
    const process = new FakeProcess({ stdin: change.stdin });
    const flags = [...change.flags ?? [], `--undo-file=${this.path}`];
    // A command that follows a reassignment waits for the cluster to return.
    const cancelTimer = outage &&
      this.host.clock.after(INTERRUPT_MS, () => process.signal("SIGINT"));
    const exitCode = await run(
      this.#wordsOf(command, { ...change, flags }, outage && "2s"),
      { host: outage?.host ?? this.host, process, table: commands },
    );
    cancelTimer?.();
    return { exitCode, stdout: process.stdout, stderr: process.stderr };
  }

  /** @returns Whether the command has changed anything. */
  async #changeAndUndo(
    command: string,
    change: UndoCase,
    outage?: Outage,
  ): Promise<boolean> {
    const { host, path } = this;
    if (host.disk.stat(path) !== null) host.disk.remove(path);
    for (const step of change.setup ?? []) await this.#kq(...step);
    const original = await this.#state();
    const { exitCode, stderr } = await this.#attempt(command, change, outage);
    const changed = await this.#state();
    const isChanged = !isDeepStrictEqual(changed, original);
    const report = `kq ${command} ${change.args ?? ""} ${
      change.flags ?? ""
    }: ${stderr}`;
    const script = decodeUtf8(readWhole(host.disk, path) ?? new Uint8Array());
    if (isChanged) doesNotMatch(stderr, /nothing was changed/, report);
    if (!outage?.hasBegun && !change.partialError?.test(stderr)) {
      ok(exitCode === 0 || (change.mayBeRejected && !isChanged), report);
    } else if (isChanged && exitCode !== 0) {
      match(
        stderr,
        RESTORES_NOTHING.test(script)
          ? /cannot restore[^]*^(may have )?changed: /m
          : /^((may have )?changed: |the change may be partly)[^]*^to undo/m,
        report,
      );
    }
    const isKept = (fact: string): boolean =>
      !change.loss?.warning.test(script) || !change.loss.facts.test(fact);
    const expected = { original, isKept, report: `${report}\n${script}` };
    const line = /^to undo: (.*)/m.exec(stderr)?.[1];
    // After a failure, the printed line has only a part of the file. Each must be enough.
    const usesLine = outage?.hasBegun && line !== undefined &&
      host.random() < 0.6;
    await this.#checkUndo(
      usesLine ? callsOfScript(line, "bash") : callsOfScript(script),
      expected,
    );
    for (const step of change.cleanup ?? []) await this.#kq(...step);
    return isChanged;
  }

  async #checkUndo(
    calls: ReturnType<typeof callsOfScript>,
    { original, isKept, report }: {
      readonly original: ReadonlySet<string>;
      readonly isKept: (fact: string) => boolean;
      readonly report: string;
    },
  ): Promise<void> {
    for (const { words, stdin } of calls) await this.#run(words, stdin);
    let differences: string[] = [];
    for (let poll = 0; poll <= POLLS_MAX; poll++) {
      differences = [...(await this.#state()).symmetricDifference(original)]
        .filter(isKept)
        .map((fact) => `${original.has(fact) ? "lost" : "added"} ${fact}`);
      if (differences.length === 0) break;
    }
    deepEqual(
      differences,
      [],
      `${differences.join(", ")} after the undo of ${report}`,
    );
  }

  #kq(command: string, input: CommandInput): Promise<void> {
    return this.#run(this.#wordsOf(command, input), input.stdin);
  }

  #wordsOf(
    command: string,
    { flags = [], args = [] }: CommandInput,
    timeout = "60s",
  ): string[] {
    return [
      ...command.split(" "),
      "-b",
      this.bootstrap,
      `--timeout=${timeout}`,
      ...flags,
      "--",
      ...args,
    ];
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
