// Seeded histories of two teams that mirror, promote and fail back, while users change topics and
// groups on both clusters. A consumer verifies what the commands report.

import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { withKafkaSource } from "../../core/testing/fixtures/kafka_source.ts";
import {
  type MirrorWorld,
  type SimSite,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { caseCount } from "../../core/testing/thoroughness.ts";

const TOPICS = ["red.log", "red.table", "blue.log"];
const SELECTIONS = ["red.*", "blue.*", ".*"];
const STEP_COUNT = 40;

interface Step {
  readonly topic: string;
  readonly selection: string;
  readonly side: "a" | "b";
  readonly number: number;
}

interface Row {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly value: string;
}

function isTable(topic: string): boolean {
  return topic.endsWith(".table");
}

/** Runs a command that the cluster may reject, and returns whether it succeeded. */
async function attempt(
  site: SimSite,
  line: string,
  stdin?: string,
): Promise<boolean> {
  const { exitCode, stderr } = await site.attempt(line, stdin);
  ok(exitCode !== 2, stderr);
  return exitCode === 0;
}

async function create(site: SimSite, topic: string): Promise<void> {
  await attempt(
    site,
    `topic create ${topic} -c cleanup.policy=${
      isTable(topic) ? "compact" : "delete"
    }`,
  );
}

async function read(site: SimSite, topic: string): Promise<Row[]> {
  const rows = (await site.read(topic, "-f %p,%o,%k,%v\\n")).map(
    (line): Row => {
      const [partition, offset, key, value] = line.split(",");
      return {
        partition: Number(partition),
        offset: Number(offset),
        key,
        value,
      };
    },
  ).sort((one, other) => one.partition - other.partition);
  const values = rows.map(({ value }) => value).filter((value) =>
    value.startsWith("v")
  );
  equal(
    new Set(values).size,
    values.length,
    `${topic} has duplicates on ${site.name}`,
  );
  // A reader of a compacted topic keeps the last value of each key.
  return rows.filter((row) =>
    row.value.startsWith("v") &&
    (!isTable(topic) || row === rows.findLast(({ key, partition }) =>
          key === row.key && partition === row.partition
        ))
  );
}

/** The values that the topic's group has yet to read. */
async function unread(
  site: SimSite,
  topic: string,
  rows: readonly Row[],
): Promise<string[]> {
  const line = (await site.kq(`offset export ${topic}`)).find((each) =>
    each.includes(`${topic},0,`)
  )!;
  return rows.filter(({ partition, offset }) =>
    partition === 0 && offset >= Number(line.split(",").at(-1))
  ).map(({ value }) => value);
}

class Model {
  readonly #mirrors = new Map<string, ReturnType<MirrorWorld["start"]>>();
  /** Topics that really differ, because a user recreated them or wrote to the wrong cluster. */
  readonly #conflicts = new Set<string>();
  /** `#valueCount` at a conflicting topic's last failback, where a check with translated offsets begins. */
  readonly #failbackValues = new Map<string, number>();
  #valueCount = 0;
  equalCount = 0;

  constructor(readonly world: MirrorWorld) {}

  async #status(): Promise<Map<unknown, Record<string, unknown>>> {
    return new Map(
      (await this.world.mirror("status", null)).rows.map((
        row,
      ) => [row.topic, row]),
    );
  }

  async #activeSide(topic: string): Promise<"a" | "b"> {
    return ["promoted", "returning"].includes(
        String((await this.#status()).get(topic)?.state),
      )
      ? "b"
      : "a";
  }

  async toggleMirror({ selection, number }: Step): Promise<void> {
    const mirror = this.#mirrors.get(selection);
    this.#mirrors.delete(selection);
    if (mirror === undefined) {
      this.#mirrors.set(selection, this.world.start(`--topics ${selection}`));
    } else if (number % 2 === 0) await mirror.stop();
    else mirror.machine.crash("kill");
  }

  async write(step: Step): Promise<void> {
    ok(
      await this.#produce({
        ...step,
        side: await this.#activeSide(step.topic),
      }),
      "the active cluster accepts writes",
    );
  }

  async writeAnywhere(step: Step): Promise<void> {
    const isStray = step.side === "b" &&
      await this.#activeSide(step.topic) === "a";
    if (await this.#produce(step) && isStray) this.#conflicts.add(step.topic);
  }

  async #produce({ side, topic, number }: Step): Promise<boolean> {
    const lines = [0, 1].map((index) =>
      JSON.stringify({
        key: `k${(number + index) % 3}`,
        value: isTable(topic) && number + index === 5
          ? null
          : `v${this.#valueCount++}`,
      }) + "\n"
    );
    const flags = number % 3 === 0 ? "--transactional-id tx" : "";
    // After `addPartitions`, a tombstone may miss its key, which needs --yes.
    return (await attempt(
      this.world[side],
      `produce ${topic} -i ndjson --yes ${flags}`,
      lines.join(""),
    ));
  }

  /** What retention and compaction do. */
  async clean({ side, topic, number }: Step): Promise<void> {
    await attempt(
      this.world[side],
      isTable(topic)
        ? `compact ${topic}`
        : `topic purge ${topic} ${
          number < 3 ? "--all" : `--before ${number}`
        } --yes`,
    );
  }

  async addPartitions({ topic, number }: Step): Promise<void> {
    await attempt(
      this.world[await this.#activeSide(topic)],
      `topic alter ${topic} --partitions ${2 + number % 2} --yes`,
    );
  }

  async configure({ side, topic, number }: Step): Promise<void> {
    await attempt(
      this.world[side],
      `config set topic ${topic} segment.jitter.ms=${number}`,
    );
  }

  async recreate({ side, topic, number }: Step): Promise<void> {
    await attempt(this.world[side], `topic delete ${topic} --yes`);
    if (side === "a" || number % 2 === 0) await create(this.world[side], topic);
    if (side === "a") this.#conflicts.add(topic);
  }

  async commit({ side, topic, number }: Step): Promise<void> {
    await attempt(
      this.world[side],
      number === 0
        ? `group delete ${topic} --yes`
        : `offset reset ${topic} --topic ${topic}:0 --to-offset ${
          number - 1
        } --execute --force`,
    );
  }

  async promote({ selection }: Step): Promise<void> {
    const { rows, exitCode, stderr } = await this.world.mirror(
      `promote --yes --topics ${selection}`,
      null,
    );
    const status = await this.#status();
    for (const { topic, lost } of rows as { topic: string; lost: number }[]) {
      equal(status.get(topic)!.state === "promoted", exitCode !== 3, stderr);
      if (
        exitCode === 3 || lost > 0 || this.#conflicts.has(topic) ||
        new RegExp(`(missing|excluded): records ${topic}`).test(stderr)
      ) continue;
      const copied = new Set(
        (await read(this.world.b, topic)).map(({ value }) => value),
      );
      deepEqual(
        (await read(this.world.a, topic)).filter(({ value }) =>
          !copied.has(value)
        ),
        [],
        `promote lost records of ${topic}`,
      );
    }
  }

  async failBack({ selection, number }: Step): Promise<void> {
    const { stderr } = await this.world.mirror(
      `return --yes --topics ${selection} ${number === 0 ? "--copy-only" : ""}`,
      null,
    );
    ok(
      /failed back|copied so far|no mirror topic is promoted/.test(stderr),
      stderr,
    );
    if (!stderr.includes("failed back")) return;
    for (const topic of this.#conflicts) {
      if (topic.match(selection)) {
        this.#failbackValues.set(topic, this.#valueCount);
      }
    }
  }

  /** Every topic that a running mirror selects catches up, unless status shows why not. */
  async settle(): Promise<void> {
    const selected = TOPICS.filter((topic) =>
      this.#mirrors.keys().some((selection) =>
        new RegExp(selection).test(topic)
      )
    );
    await this.world.until(async () => {
      await this.world.sleep(2000);
      const status = await this.#status();
      return selected.every((topic) => {
        const { state, recordsBehind } = status.get(topic)!;
        return state === "copying" ? recordsBehind === 0 : state !== "waiting";
      });
    });
    await this.check();
  }

  async check(): Promise<void> {
    const { world } = this, status = await this.#status();
    const { stdout } = await world.kq(`mirror check ${world.flags}`);
    const statusOf = (kind: string, name: string): string =>
      [...stdout.matchAll(new RegExp(`^([a-z ]+?) +${kind} +${name}`, "gm"))]
        .map(([, text]) => text).join();
    for (const topic of TOPICS) {
      const records = statusOf("records", topic);
      ok(
        !records.includes("different") || this.#conflicts.has(topic) ||
          /^different +topic.* partitions on/m.test(stdout),
        stdout,
      );
      if (records !== "equal") continue;
      this.equalCount++;
      const keepsOffsets = status.get(topic)!.offsets === "kept";
      const first = keepsOffsets ? 0 : this.#failbackValues.get(topic) ?? 0;
      const isCompared = (row: Row): boolean =>
        Number(row.value.slice(1)) >= first;
      const source = (await read(world.a, topic)).filter(isCompared);
      const target = (await read(world.b, topic)).filter(isCompared);
      const view = (row: Row): Row =>
        keepsOffsets ? row : { ...row, offset: 0 };
      deepEqual({ [topic]: target.map(view) }, { [topic]: source.map(view) });
      if (statusOf("group", topic) !== "equal") continue;
      deepEqual(
        await unread(world.b, topic, target),
        await unread(world.a, topic, source),
      );
    }
  }
}

const WEIGHTS = {
  toggleMirror: 3,
  write: 7,
  writeAnywhere: 1,
  clean: 3,
  addPartitions: 1,
  configure: 1,
  recreate: 1,
  commit: 4,
  promote: 3,
  failBack: 3,
  settle: 2,
  check: 3,
} as const;

const histories = fc.array(
  fc.record({
    action: fc.oneof(
      ...Object.entries(WEIGHTS).map(([name, weight]) => ({
        weight,
        arbitrary: fc.constant(name as keyof typeof WEIGHTS),
      })),
    ),
    topic: fc.constantFrom(...TOPICS),
    selection: fc.constantFrom(...SELECTIONS),
    side: fc.constantFrom("a", "b"),
    number: fc.nat(7),
  }),
  { minLength: STEP_COUNT, maxLength: STEP_COUNT },
);

function runHistories(keepsOffsets: boolean): Promise<void> {
  return fc.assert(
    fc.property(
      histories,
      (steps) =>
        withSites({ keys: [`keep.offsets=${keepsOffsets}`] }, async (world) => {
          const model = new Model(world);
          for (const topic of TOPICS) await create(world.a, topic);
          for (const selection of SELECTIONS.slice(0, 2)) {
            await model.toggleMirror({ ...steps[0], selection });
          }
          await model.settle();
          equal(model.equalCount, TOPICS.length);
          for (const [index, step] of steps.entries()) {
            await model[step.action](step).catch((cause) => {
              const history = steps.slice(0, index + 1).map((each) =>
                Object.values(each).join(" ")
              );
              throw new Error(`after ${history.join("; ")}`, { cause });
            });
          }
          await model.settle();
        }),
    ),
    { numRuns: caseCount(1, 12), endOnFailure: true, plugins: [fc.unbiased()] },
  );
}

Deno.test("model: kq to kq", () => runHistories(true));
Deno.test("model: Apache Kafka to kq", () =>
  withKafkaSource(() => runHistories(true)));
Deno.test("model: translated offsets", () => runHistories(false));
