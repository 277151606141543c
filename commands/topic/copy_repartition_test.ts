// A repartitioning keeps each key with its producer, and a killed copy continues without duplicates.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { commands } from "../mod.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  type SimSite,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import {
  resumeLine,
  stopEarly,
} from "../../core/testing/fixtures/stopped_copy.ts";
import { run } from "../../core/tools/cli/run.ts";

/** Writes `count` records with 60 keys. */
function write(
  site: SimSite,
  topic: string,
  partitioner: string,
  count = 60,
  padding = "",
): Promise<void> {
  const lines = Array.from(
    { length: count },
    (_, index) => `k${index % 60}:${index}${padding}`,
  );
  return site.write(
    topic,
    lines,
    `-k : -X partitioner=${partitioner} -X batch.size=4000`,
  );
}

/** By key: its partitions and values, in order. */
async function keysOf(
  site: SimSite,
  topic: string,
): Promise<Map<string, string[]>> {
  return Map.groupBy(
    await site.read(topic, "-f %k:%p:%v\\n"),
    (line) => line.split(":")[0],
  );
}

Deno.test("topic copy --repartition finds the producers' partitioner, or asks for it", () =>
  withSites({}, async ({ a }) => {
    for (
      const partitioner of [
        "murmur2_random",
        "consistent_random",
        "fnv1a_random",
      ]
    ) {
      await a.kq(`topic create ${partitioner} -p 3`);
      await a.kq(`topic create expected-${partitioner} -p 5`);
      for (const prefix of ["", "expected-"]) {
        await write(a, prefix + partitioner, partitioner, 120);
      }
      const { stderr } = await a.attempt(
        `topic copy ${partitioner} new-${partitioner} --repartition --partitions 5`,
      );
      match(
        stderr,
        new RegExp(`120 tested records follow the partitioner ${partitioner}`),
      );
      deepEqual(
        await keysOf(a, `new-${partitioner}`),
        await keysOf(a, `expected-${partitioner}`),
      );
    }

    await write(a, "fnv1a_random", "murmur2_random");
    await write(a, "single", "murmur2_random");
    await a.kq("topic alter consistent_random -p 6 --yes");
    await write(a, "consistent_random", "consistent_random");
    const cases: [words: string, exitCode: number, RegExp][] = [
      [
        "fnv1a_random c --repartition",
        3,
        /no known partitioner fits .* pass --partitioner/,
      ],
      [
        "consistent_random c --repartition",
        3,
        /only if partitions were added.* use: consistent_random \(librdkafka\)\n/,
      ],
      ["single c --repartition --partitions 2", 3, /several partitioners fit/],
      ["murmur2_random c --repartition -p 2", 2, /pass --partitions for/],
      ["single c --partitions 2", 2, /--partitions needs --repartition/],
      [
        "single murmur2_random --repartition --partitions 2",
        2,
        /exists with 3 partitions/,
      ],
      ["single c -c message.timestamp.type=Wrong", 1, /cannot create topic c/],
      [
        "murmur2_random c --repartition --partitions 1 -c retention.bytes=900",
        2,
        /each partition has about/,
      ],
    ];
    for (const [words, code, message] of cases) {
      const { exitCode, stderr } = await a.attempt(`topic copy ${words}`);
      match(stderr, message);
      equal(exitCode, code, stderr);
    }
    equal((await a.attempt("topic describe c")).exitCode, 4);
    await a.kq(
      "topic copy single c --repartition --partitions 2 --partitioner fnv1a -n 7",
    );
    equal((await a.read("c")).length, 7);
  }));

Deno.test("a copy continues without duplicates after Ctrl-C and after kill -9", () =>
  withSites({}, async (world) => {
    const { a } = world;
    await a.kq("topic create t -p 3 -c message.timestamp.type=LogAppendTime");
    await a.kq("topic create spread -p 5");
    for (const topic of ["t", "spread"]) {
      await write(a, topic, "consistent_random", 1200, " ".repeat(300));
    }
    for (
      const [like, flags] of [["t", ""], [
        "spread",
        " --repartition --partitions 5",
      ]]
    ) {
      const expected = await keysOf(a, like);
      for (
        const [how, user] of [["SIGINT", "script"], ["kill", "script"], [
          "kill",
          "person",
        ]] as const
      ) {
        const target = `${like}-${how}-${user}`;
        const line = `topic copy t ${target} -c retention.ms=-1${flags}`;
        let stderr = await stopEarly(world, line, target, how);
        ok((await a.read(target)).length < 1200);
        if (user === "person") {
          const process = new FakeProcess({
            stdin: "y\n",
            stdinIsTerminal: true,
          });
          const { host } = world.user;
          equal(
            await run(`${line} -b ${a.bootstrap}`.split(" "), {
              host,
              process,
              table: commands,
            }),
            0,
            process.stderr,
          );
        } else {
          if (how === "kill") ({ stderr } = await a.attempt(line));
          // The second run finds everything in the target.
          for (const _ of [1, 2]) {
            equal((await world.kq(resumeLine(stderr))).exitCode, 0);
          }
        }
        deepEqual(await keysOf(a, target), expected);
        match(
          (await a.kq(`config get topic ${target}`)).join(),
          /LogAppendTime/,
        );
      }
    }
    // The source and the target have grown since the earlier copy, so the sequences differ.
    await a.write("t", ["late"], "-p 0 --key k0");
    await a.write(
      "spread-kill-script",
      ["k0:other"],
      "-k : -X partitioner=consistent_random",
    );
    const again = await a.attempt(
      "topic copy t spread-kill-script --repartition --partitioner consistent_random",
    );
    const changed = await world.kq(resumeLine(again.stderr));
    match(changed.stderr, /cannot continue without duplicates/);
    const other = await world.kq(
      resumeLine(again.stderr).replace(
        "--partitioner consistent_random",
        "--partitioner murmur2",
      ),
    );
    match(other.stderr, /is of a copy with --partitioner consistent_random/);
    equal(other.exitCode, 2);
    equal((await a.read("spread-kill-script")).length, 1201);

    await a.kq("topic create other -p 3");
    await write(a, "other", "consistent_random");
    doesNotMatch((await a.attempt("topic copy t other")).stderr, /to continue/);
  }));

Deno.test("a continued copy fails if its target gets other records meanwhile", () =>
  withSites({}, async (world) => {
    const { a } = world;
    await a.kq("topic create t -p 3");
    await write(a, "t", "consistent_random", 1200, " ".repeat(300));
    const line = "topic copy t c -X client.id=copier";
    await stopEarly(world, line, "c", "kill");
    await a.kq("quota set --client copier producer_byte_rate=1000");
    const continued = world.kq(resumeLine((await a.attempt(line)).stderr));
    await world.sleep(1000);
    await a.write("c", ["late"], "-p 1");
    const { exitCode, stderr } = await continued;
    match(stderr, /c may have duplicates/);
    equal(exitCode, 1);
  }));

Deno.test("a partition that fails does not stop the copy of the others", () =>
  withSites({}, async ({ a }) => {
    await a.kq("topic create t -p 12");
    await a.kq("topic create c -p 12 -c max.message.bytes=1000");
    await a.write("t", ["x".repeat(2000)], "-p 0");
    for (let partition = 1; partition < 12; partition++) {
      await a.write("t", ["small"], `-p ${partition}`);
    }
    const { exitCode, stderr } = await a.attempt("topic copy t c");
    match(stderr, /cannot write to c-0/);
    match(resumeLine(stderr), /--resume 0:0:1:0$/);
    equal(exitCode, 1);
    equal((await a.read("c")).length, 11);
  }));
