// A redrive neither repeats nor uses up dead letters in silence.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { commands } from "../mod.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  type SimSite,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { run } from "../../core/tools/cli/run.ts";

async function writeLetters(site: SimSite, count: number): Promise<void> {
  await site.write("orders", ["v0"]);
  await site.write(
    "dlq",
    values("v", count),
    "-H __connect.errors.topic=orders -H __connect.errors.partition=0 -H __connect.errors.offset=0",
  );
}

Deno.test("redrive prints one line for each cause", () =>
  withSites({}, async ({ a }) => {
    await writeLetters(a, 300);
    await a.write("dlq", ["x", "y"]);
    const { exitCode, stderr } = await a.attempt("queue redrive dlq");
    const lines = stderr.trimEnd().split("\n");
    equal(lines.length, 3, stderr);
    match(
      lines[0],
      /dlq:0 offset 0: not sent: .* \(the first of 300 dead letters/,
    );
    match(
      lines[1],
      /offset 300: not a dead letter.* \(the first of 2 dead letters/,
    );
    equal(exitCode, 1);
  }));

Deno.test("redrive warns of a missing target, and asks a person", () =>
  withSites({}, async ({ a, user: { host } }) => {
    await writeLetters(a, 1);
    const line = "queue redrive dlq --to typo";
    match(
      (await a.attempt(`${line} --dry-run`)).stderr,
      /warning: topic typo does not exist/,
    );
    const process = new FakeProcess({ stdin: "n\n", stdinIsTerminal: true });
    process.stderrIsTerminal = true;
    equal(
      await run(`${line} -b ${a.bootstrap}`.split(" "), {
        host,
        process,
        table: commands,
      }),
      3,
    );
    equal((await a.attempt(line)).exitCode, 2);
    deepEqual(await a.kq("topic list -o name"), ["dlq", "orders"]);

    const { exitCode, stderr } = await a.attempt(`${line} --yes`);
    match(stderr, /warning: topic typo does not exist/);
    equal(exitCode, 0);
    deepEqual(await a.read("typo"), ["v0"]);
  }));

Deno.test("redrive says that it cannot tell what was sent before its progress expired", () =>
  withSites({
    a: {
      "offsets.retention.minutes": 3,
      "offsets.retention.check.interval.ms": 10_000,
    },
  }, async (world) => {
    const { a } = world, line = "queue redrive dlq --source orders";
    await writeLetters(a, 1);
    await world.sleep(90_000);
    doesNotMatch((await a.attempt(line)).stderr, /warning/);
    await world.sleep(200_000);

    const strict = await a.attempt(`${line} --require-checks`);
    match(
      strict.stderr,
      /could not check whether an earlier run has sent .* dlq:0 offset 0/,
    );
    equal(strict.exitCode, 1);
    const [, condition] = /--where '(.*)'/.exec(strict.stderr)!;
    await a.kq(`${line} --where ${condition.replaceAll(" ", "")}`);
    equal((await a.read("orders")).length, 2);

    match(
      (await a.attempt(line)).stderr,
      /may send records twice; .* add --yes/,
    );
    equal((await a.read("orders")).length, 2);
    const { exitCode, stderr } = await a.attempt(`${line} --yes`);
    match(stderr, /could not check/);
    equal(exitCode, 0);

    // The check fails only in the second partition, after the first one was sent.
    await a.kq("topic create two sent -p 2");
    await a.write("two", ["old"], "-p 1");
    await world.sleep(200_000);
    await a.write("two", ["new"], "-p 0");
    const late = await a.attempt(
      "queue redrive two --to sent --any-record --require-checks",
    );
    match(late.stderr, /stopped before two:1 offset 0/);
    doesNotMatch(late.stderr, /nothing was changed/);
    equal(late.exitCode, 1);
    deepEqual(await a.read("sent"), ["new"]);
  }));
