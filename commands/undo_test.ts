// Every changing command declares that it has no undo, or has an exact one.
//
// `KQ_SEED=N` selects other changes, and `KQ_ROUNDS=N` makes more of them.
// `KQ_CASES=PATTERN` selects commands.

import { doesNotMatch, equal, match, notEqual } from "node:assert/strict";
import { readWhole } from "../core/platform/host/replace_file.ts";
import { decodeUtf8, encodeUtf8 } from "../core/platform/base/bytes.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import { withBrokers } from "../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../core/testing/lazy_modules.ts";
import { commandsWithUndo } from "../core/testing/scenarios/commands/undo_cases.ts";
import {
  callsOfScript,
  UndoTrial,
} from "../core/testing/scenarios/commands/undo_trial.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";
import { commands } from "./mod.ts";

await loadLazyModules();

const SEED = Number(Deno.env.get("KQ_SEED") ?? 1);
const ROUNDS = Number(Deno.env.get("KQ_ROUNDS") ?? 1);

Deno.test("every changing command has noUndo or --undo-file", async () => {
  for (const { name, load } of commands) {
    const { flags, noUndo } = (await load()).default;
    const hasUndo = "dry-run" in flags && noUndo === undefined;
    equal(
      "undo-file" in flags,
      hasUndo,
      `kq ${name} needs either noUndo or undoFlags`,
    );
  }
});

/** A single round fails the steps of only these commands. */
const SHORT_FAILURES = ["topic alter", "topic delete", "acl remove"];
const COMMANDS = (await commandsWithUndo()).filter((name) =>
  name.match(Deno.env.get("KQ_CASES") ?? "")
);

Deno.test("a change and its undo leave the cluster as it was, also if a step fails", async () => {
  for (let round = 0; round < ROUNDS; round++) await checkRound(SEED + round);
});

function checkRound(round: number): Promise<void> {
  return withBrokers(3, async ({ zk, bootstrap }) => {
    using trial = new UndoTrial(zk.host, bootstrap, "/undo.sh");
    await trial.fill(round);
    let seed = round * 10_000;
    for (const command of COMMANDS) {
      await trial.check(command, seed++);
      if (ROUNDS === 1 && !SHORT_FAILURES.includes(command)) continue;
      await trial.checkFailures(command, seed++);
    }
  }, {
    overridesOf: () => ({
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "super.users": "User:ANONYMOUS",
      "offsets.topic.num.partitions": 1,
      "offsets.topic.replication.factor": 2,
      "share.coordinator.state.topic.num.partitions": 1,
      "share.coordinator.state.topic.replication.factor": 2,
    }),
  });
}

Deno.test("an undo file checks the cluster, holds no secret, and is never replaced", () =>
  CommandCluster.run(async (cluster) => {
    const { disk } = cluster.terminal.host;
    const change =
      "config set topic t segment.ms=1d -X sasl.password=pw --undo-file";
    await cluster.fill("t");
    await cluster.kq(`${change} /undo.sh --dry-run`);
    equal(disk.stat("/undo.sh"), null);
    equal((await cluster.attempt(`${change} /missing/undo.sh`)).exitCode, 2);
    await cluster.kq(`${change} /undo.sh`);
    equal((await cluster.attempt(`${change} /undo.sh`)).exitCode, 3);
    const script = decodeUtf8(readWhole(disk, "/undo.sh")!);
    doesNotMatch(script, /password/);
    match(
      script,
      /set -e\n[^]*--expect-id[^]*config unset "\$@" \$yes topic t segment.ms/,
    );
    equal(
      (await cluster.attempt("cluster info --expect-id other")).exitCode,
      3,
    );

    const purged = await cluster.attempt(
      "topic delete t --purge --yes --undo-file /purge.sh",
    );
    match(purged.stderr, /the undo cannot restore t, because --purge/);
    match(decodeUtf8(readWhole(disk, "/purge.sh")!), /exit 1\n$/);
  }));

Deno.test("a rejected change can be repeated with the same undo file", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    const reset = "offset reset g --topic t --execute --undo-file /reset.sh";
    notEqual((await cluster.attempt(`${reset} --shift-by 1`)).exitCode, 0);
    await cluster.kq(`${reset} --to-latest`);
    equal((await cluster.attempt(`${reset} --to-earliest`)).exitCode, 3);
    const quota = "quota set --user alice --undo-file /quota.sh";
    equal((await cluster.attempt(`${quota} connections=5`)).exitCode, 1);
    await cluster.kq(`${quota} requests=5`);
  }));

Deno.test("the undo names the cluster that the environment has selected", () =>
  withBrokers(1, async ({ zk: { host }, bootstrap }) => {
    const file = host.disk.open("/profiles.toml", "create");
    file.writeAt(
      encodeUtf8(
        `current = "a"\n[profiles.a]\n"bootstrap.servers" = "${bootstrap}"\n`,
      ),
      0,
    );
    file.close();
    for (
      const [name, value] of [["KQ_PROFILE_FILE", "/profiles.toml"], [
        "KQ_BOOTSTRAP_SERVER",
        bootstrap,
      ]]
    ) {
      const { stderr } = await runCommand([
        "quota",
        "set",
        "--user",
        name,
        "requests=5",
        `--undo-file=/${name}`,
      ], { host, env: { [name]: value } });
      equal(
        stderr,
        `to undo: kq quota unset request_percentage --user ${name} -b ${bootstrap}\n`,
      );
    }
  }));

Deno.test("a terminal and a script get the undo as a line", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    match(
      (await cluster.attempt("offset seek g t:0,1 1 --execute")).stderr,
      /^to undo.*: kq group delete g /m,
    );
    const process = new FakeProcess();
    process.stderrIsTerminal = true;
    const { stderr } = await cluster.attempt(
      "offset reset g --topic t --to-latest --execute",
      { process },
    );
    for (
      const { words, stdin } of callsOfScript(
        /^to undo: (.*)\n$/.exec(stderr)![1],
      )
    ) {
      await runCommand(words, { host: cluster.terminal.host, stdin });
    }
    equal(await cluster.kq("offset export g"), "t,0,1\nt,1,1\n");
  }));

Deno.test("a reset changes all offsets of a group or none, and ignores no flag", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.kq("offset seek g t:0 2 --execute");
    match(
      (await cluster.attempt("offset reset g --all-topics --to-latest")).stderr,
      /g: --all-topics skips the partitions of t/,
    );
    const start = "t,0,0\nt,1,0\nt,2,0\n";
    equal(
      await cluster.kq(
        "offset reset g --topic t --to-earliest --execute --export",
      ),
      start,
    );
    await cluster.kill([3, 5]);
    const shift = "offset reset g --topic t --shift-by 1";
    for (const flag of ["--dry-run", "--execute"]) {
      const { exitCode, stderr } = await cluster.attempt(`${shift} ${flag}`);
      equal(exitCode, 1);
      match(stderr, /g: no offset of the group was changed/);
    }
    equal(await cluster.kq("offset export g"), start);
    await cluster.attempt(`${shift} --execute --allow-partial`);
    equal(await cluster.kq("offset export g"), "t,0,1\nt,1,1\nt,2,0\n");
  }));

Deno.test("an undo skips a topic that was deleted meanwhile", () =>
  CommandCluster.run(async (cluster) => {
    const { host } = cluster.terminal;
    for (const topic of ["a", "b"]) {
      await cluster.fill(topic);
      await cluster.kq(`offset seek g ${topic}:0 1 --execute`);
    }
    await cluster.kq("topic alter a b -c segment.ms=1d --undo-file /alter.sh");
    await cluster.kq("group delete g --yes --undo-file /group.sh");
    await cluster.kq("topic delete a --yes");
    await cluster.sleep(1000);
    for (const path of ["/alter.sh", "/group.sh"]) {
      for (
        const { words, stdin } of callsOfScript(
          decodeUtf8(readWhole(host.disk, path)!),
        )
      ) {
        const { exitCode, stderr } = await runCommand(words, { host, stdin });
        equal(exitCode, 0, stderr);
      }
    }
    equal(await cluster.kq("offset export g"), "b,0,1\n");
    doesNotMatch(await cluster.kq("topic describe b"), /segment.ms/);
  }));
