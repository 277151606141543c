// Starting a whole cluster with one command: serving, surviving crashes and restarts, and
// rejecting bad input.

import { deepEqual, equal, match } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { RunningKq } from "../../core/testing/running_kq.ts";

const READY = /^ready on (\S+)$/m;

async function withFolder(use: (folder: string) => Promise<void>) {
  const folder = await Deno.makeTempDir({ prefix: "kq-cluster-" });
  try {
    await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

async function pidOf(folder: string): Promise<number> {
  return Number((await Deno.readTextFile(`${folder}/.lock`)).trim());
}

async function leadersAndReplicas(bootstrap: string) {
  const { exitCode, stdout, stderr } = await runCommand([
    ...["topic", "describe", "t", "-o", "json", "-b", bootstrap],
  ]);
  equal(exitCode, 0, stderr);
  const [{ partitions }] = JSON.parse(stdout);
  return partitions as { leader: number; replicas: number[]; isr: number[] }[];
}

Deno.test("a cluster starts with one command, and restarts on its data however it stopped", () =>
  withFolder(async (folder) => {
    // The coordinator ensemble takes nine ports, starting 100 above the first broker's.
    const port = freePorts(9, [0, 100]);
    const argv = ["cluster", "start", "--data", folder];
    const first = new RunningKq([
      ...argv,
      ...["--port", String(port)],
      ...["--override", "default.replication.factor=3"],
    ]);
    const [, bootstrap] = await first.until(READY);
    const ports = [port, port + 1, port + 2];
    equal(bootstrap, ports.map((each) => `127.0.0.1:${each}`).join());
    const created = await runCommand(["topic", "create", "t", "-b", bootstrap]);
    equal(created.exitCode, 0, created.stderr);
    const [{ replicas }] = await leadersAndReplicas(bootstrap);
    deepEqual(replicas.toSorted(), [1, 2, 3], "by --override");
    const sent = await runCommand(["produce", "t", "-b", bootstrap], {
      stdin: "one\n",
    });
    equal(sent.exitCode, 0, sent.stderr);

    const brokerData = `${folder}/broker-2/data`;
    const killed = await pidOf(brokerData);
    Deno.kill(killed, "SIGKILL");
    await first.until(/^broker 2 exited with 137; restarting it$/m);
    const wait = ["wait", "topic", "t", "-b", `127.0.0.1:${port + 1}`];
    equal((await runCommand(wait)).exitCode, 0);
    Deno.kill(await pidOf(brokerData), "SIGTERM");
    await first.until(
      /^broker 2 was stopped; restart it with kq broker start \S+\/broker-2\/server\.properties$/m,
    );

    const kq = (...argv: string[]) =>
      runCommand([...argv, "-b", `127.0.0.1:${port},127.0.0.1:${port + 2}`]);
    equal((await kq("wait", "cluster", "--for", "30s")).exitCode, 0);
    const ill = await kq("cluster", "health");
    equal(ill.exitCode, 1);
    match(
      ill.stdout,
      /^not healthy: degraded, 2 of 3 brokers reached, 1 topic, 1 partition\n/,
    );
    match(ill.stdout, /^broker 2 is offline\nunder-replicated: t:0 \(/m);
    const unsafe = await kq("cluster", "restart-order");
    equal(unsafe.exitCode, 3);
    match(unsafe.stderr, /^run kq wait cluster --healthy first: /m);
    const late = await kq("wait", "cluster", "--healthy", "--for", "1ms");
    equal(late.exitCode, 5);
    const lacking = await kq("topic", "describe", "--under-replicated");
    match(lacking.stdout, /^TOPIC .*\nt +0 /);
    const gone = await kq("topic", "describe", "--unavailable-partitions");
    deepEqual([gone.exitCode, gone.stdout], [0, ""]);

    // No process is left to stop the others.
    await first.stop("SIGKILL");
    const again = new RunningKq(argv);
    equal((await again.until(READY))[1], bootstrap, "the same cluster");
    const read = await runCommand([
      ...["consume", "t", "--until-end", "-b", bootstrap],
    ]);
    equal(read.stdout, "one\n", read.stderr);
    // The cluster is ready once a quorum of the ensemble serves, but health requires all its servers.
    equal((await kq("wait", "cluster", "--healthy", "--ensemble")).exitCode, 0);
    const well = await kq("cluster", "health", "--json");
    equal(well.exitCode, 0, well.stdout + well.stderr);
    const { controllerId, isHealthy } = JSON.parse(well.stdout);
    equal(isHealthy, true);
    const order = await kq("cluster", "restart-order", "-o", "name");
    equal(order.exitCode, 0, order.stderr);
    const steps = order.stdout.trim().split("\n").map(Number);
    deepEqual([steps.length, steps.at(-1)], [3, controllerId]);

    const second = await runCommand(argv);
    equal(second.exitCode, 2);
    match(
      second.stderr,
      /^kq cluster start: .*process \d+ holds it.*a cluster is already running in \S+;.*\n$/,
    );
    equal(await again.stop(), 0);
    match(again.output, /cluster stopped\n$/);
    const fewer = await runCommand([...argv, "--brokers", "2"]);
    equal(fewer.exitCode, 2);
    match(fewer.stderr, /holds a cluster of 3 brokers, not 2/);
  }));

Deno.test("a cluster that cannot start reports why in one line, and leaves nothing running", () =>
  withFolder(async (folder) => {
    const rejected = async (argv: string[], stderr: RegExp) => {
      const kq = new RunningKq([
        ...["cluster", "start", "--brokers", "1", "--data", `${folder}/c`],
        ...argv,
      ]);
      equal(await kq.ended(), 2, kq.output);
      match(kq.output, stderr);
      equal(kq.output.trimEnd().split("\n").length, 1, kq.output);
    };
    await rejected(
      ["--override", "broker.id=4"],
      /this setting differs per broker/,
    );
    await rejected(["--override", "log.retention.ms=x"], /log\.retention\.ms/);
    deepEqual([...Deno.readDirSync(`${folder}/c`)].map(({ name }) => name), [
      ".lock",
    ]);
    const port = freePorts();
    const other = Deno.listen({ hostname: "127.0.0.1", port });
    await rejected(
      ["--port", String(port)],
      /127\.0\.0\.1:\d+ is in use: stop the program that listens there, or use another --port/,
    );
    other.close();
    const kq = new RunningKq([
      ...["cluster", "start", "--brokers", "1", "--data", `${folder}/c`],
    ]);
    await kq.until(READY);
    equal(await kq.stop("SIGINT"), 130);
  }));
