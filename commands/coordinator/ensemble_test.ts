// Whole ensembles run from the command line as separate processes: starting and stopping
// them, killing a server, and adding and removing servers.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { RunningKq } from "../../core/testing/running_kq.ts";

async function withFolder(use: (folder: string) => Promise<void>) {
  const folder = await Deno.makeTempDir({ prefix: "kq-ensemble-" });
  try {
    await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

async function statusOf(connect: string) {
  const result = await runCommand([
    ...["coordinator", "status", connect, "-o", "json"],
  ]);
  return JSON.parse(result.stdout);
}

/** Waits until `count` voters are serving. */
async function untilServing(connect: string, count: number) {
  const deadlineMs = performance.now() + 60_000;
  for (;;) {
    const status = await statusOf(connect);
    if (status.servingVoters === count && status.leader !== null) return status;
    ok(performance.now() < deadlineMs, JSON.stringify(status));
    await new Promise((done) => setTimeout(done, 50));
  }
}

const CONNECT = /^(127\.0\.0\.1:\d+(?:,127\.0\.0\.1:\d+)+)$/m;

Deno.test("an ensemble starts with one command, survives the loss of a server, and stops with one signal", () =>
  withFolder(async (folder) => {
    const argv = ["coordinator", "start", "--ensemble", "3", "--data", folder];
    const first = new RunningKq(argv);
    const [, connect] = await first.until(CONNECT);
    const { servers, hasQuorum, voters } = await untilServing(connect, 3).catch(
      (cause) => {
        throw new Error(first.output, { cause });
      },
    );
    deepEqual([hasQuorum, voters, servers.length], [true, 3, 3]);
    const create = await runCommand([
      "zk",
      "create",
      "/a",
      "one",
      "-z",
      connect,
    ]);
    equal(create.exitCode, 0, create.stderr);

    const pidOf = async (id: number) =>
      Number(/\d+/.exec(await Deno.readTextFile(`${folder}/${id}/.lock`))?.[0]);
    Deno.kill(await pidOf(2), "SIGKILL");
    await first.until(
      /^2: exited with 137; restart it with kq coordinator start \S+\/2\/zoo\.cfg$/m,
    );
    const left = await untilServing(connect, 2);
    equal(left.hasQuorum, true);
    const get = await runCommand(["zk", "get", "/a", "-z", connect]);
    equal(get.stdout.trim(), "one");
    equal(await first.stop(), 0);
    match(first.output, /ensemble stopped\n$/);

    const again = new RunningKq(argv);
    equal((await again.until(CONNECT))[1], connect, "the same ensemble");
    const restarted = await untilServing(connect, 3);
    const { id } = restarted.servers.find(({ mode }: { mode: string }) =>
      mode === "leader"
    );
    const leaderPid = await pidOf(id);
    Deno.kill(leaderPid, "SIGSTOP");
    const paused = await runCommand([
      "coordinator",
      "status",
      connect,
      "--timeout",
      "2s",
    ]);
    Deno.kill(leaderPid, "SIGCONT");
    equal(await again.stop(), 0);
    match(
      paused.stderr,
      /no leader responded; if .* is the leader, writes wait/,
    );
    const other = await runCommand([
      ...["coordinator", "start", "--ensemble", "5", "--data", folder],
    ]);
    equal(other.exitCode, 2);
    match(other.stderr, /holds an ensemble of 3 servers, not 5/);
  }));

Deno.test("an ensemble of one is a standalone server, and can restart", () =>
  withFolder(async (folder) => {
    const argv = ["coordinator", "start", "--ensemble", "1", "--data", folder];
    const first = new RunningKq(argv);
    const [connect] = await first.until(/^127\.0\.0\.1:\d+$/m);
    equal((await statusOf(connect)).servers[0].mode, "standalone");
    equal(await first.stop(), 0);
    const again = new RunningKq(argv);
    equal((await again.until(/^127\.0\.0\.1:\d+$/m))[0], connect);
    equal(await again.stop(), 0);
  }));

Deno.test("servers join and leave a running ensemble, one at a time", () =>
  withFolder(async (folder) => {
    const keys = ["reconfigEnabled=true", "skipACL=yes"];
    const three = new RunningKq([
      ...["coordinator", "start", "--ensemble", "3", "--data", folder],
      ...keys,
    ]);
    const [, connect] = await three.until(CONNECT);
    await untilServing(connect, 3);
    const quorum = freePorts(3);
    const [election, client] = [quorum + 1, quorum + 2];
    const line = `4=127.0.0.1:${quorum}:${election};127.0.0.1:${client}`;
    const kq = (...argv: string[]) => runCommand(["coordinator", ...argv]);

    const early = await kq("grow", connect, "--server", line, "--execute");
    equal(early.exitCode, 3, early.stderr);
    match(early.stderr, /server\.4 at \S+ is not serving: .*; start it first/);
    const planned = await kq("grow", connect, "--server", line, "-o", "json");
    const [start, change] = JSON.parse(planned.stdout);
    deepEqual([start.action, change.action], ["start", "reconfigure"]);
    const servers = [...start.what.matchAll(/--server '([^']+)'/g)].flatMap((
      [, server],
    ) => ["--server", server]);

    const fourth = new RunningKq([
      ...["coordinator", "start", "--id", "4", "--data", `${folder}/four`],
      ...servers,
      ...["admin.serverPort=0", ...keys],
    ]);
    await fourth.until(/ready on/);
    const grown = await kq("grow", connect, "--server", line, "--execute");
    equal(grown.exitCode, 0, grown.stderr);
    const { voters } = await untilServing(connect, 4);
    equal(voters, 4);

    const shrunk = await kq("shrink", connect, "--remove", "4", "--execute");
    equal(shrunk.exitCode, 0, shrunk.stderr);
    equal((await untilServing(connect, 3)).voters, 3);
    equal(await fourth.stop(), 0);
    equal(await three.stop(), 0);
  }));
