// kq log purge deletes only what the operator has confirmed.

import { equal, match, notEqual } from "node:assert/strict";
import { keepTail } from "../../core/log/log_recovery/keep_tail.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("log purge keeps a log that is set aside during the prompt", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    const { log } = cluster.brokers.broker(1).broker.partitions.get("t", 0);
    const setAside = (offset: number) =>
      keepTail(cluster.brokers.host(1), log!, { offset, note: "" });
    const folders = () => cluster.kq("log purge t --dry-run -o name");
    await setAside(0);
    const listed = await folders();
    const process = new FakeProcess({ stdin: "y\n", stdinIsTerminal: true });
    const read = process.readStdin.bind(process);
    process.readStdin = (target) => setAside(1).then(() => read(target));
    const result = await cluster.attempt("log purge t -o name", { process });
    equal(result.stdout, listed);
    equal(result.exitCode, 1);
    match(result.stderr, /broker 1: kept t-0\.\w+-stray/);
    match(await folders(), /^t-0\.\w+-stray\n$/);
    notEqual(await folders(), listed);
  }));
