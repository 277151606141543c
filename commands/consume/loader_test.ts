// `consume --group -- COMMAND`: batches, and what is committed of them.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import { MINUTE_MS } from "../../core/platform/base/units.ts";
import { MemberMachine } from "../../core/testing/scenarios/commands/group_member.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

/** A command that notes its inputs, and then does what `codeOf` does. */
function loader(
  codeOf: (input: string) => Promise<number> | number = () => 0,
): { inputs: string[]; job: typeof codeOf } {
  const inputs: string[] = [];
  return { inputs, job: (input) => (inputs.push(input), codeOf(input)) };
}

function withTopic(
  test: (cluster: CommandCluster, machine: MemberMachine) => Promise<void>,
): () => Promise<void> {
  return () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("topic create t -p 1");
      await cluster.kq("produce t", "a\nb\nc\nd\ne\n");
      await test(cluster, new MemberMachine(cluster, "job"));
    });
}

const LOAD = "t -g db --batch-size 2 --until-end";

Deno.test(
  "a command gets CSV without apostrophes, unless it asks for them",
  withTopic(async (cluster, machine) => {
    await cluster.kq("produce t", "=1+1\n");
    const csv = loader();
    await machine.consume("t -g a --until-end -o csv -- cat", csv).ended;
    await machine.consume(
      "t -g b --until-end -o csv --escape-formulas -- cat",
      csv,
    ).ended;
    match(csv.inputs[0], /,=1\+1\n$/);
    match(csv.inputs[1], /'=1\+1/);
  }),
);

Deno.test(
  "a command that outlasts max.poll.interval.ms gets each batch once",
  withTopic(async (cluster, machine) => {
    const slow = loader(() => cluster.sleep(30_000).then(() => 0));
    const line = `${LOAD} -X max.poll.interval.ms=10000 -- cat`;
    equal(await machine.consume(line, slow).ended, 0);
    deepEqual(slow.inputs, ["a\nb\n", "c\nd\n", "e\n"]);
  }),
);

Deno.test(
  "SIGTERM before the end of a read is no success",
  withTopic(async (cluster, machine) => {
    const slow = loader(() => cluster.sleep(10_000).then(() => 0));
    const { ended, process } = machine.consume(`${LOAD} -- cat`, slow);
    await cluster.sleep(5000);
    process.signal("SIGTERM");
    equal(await ended, 143);
    equal(await cluster.kq("consume t -g db --until-end"), "c\nd\ne\n");
  }),
);

Deno.test(
  "each batch is a whole document",
  withTopic(async (_, machine) => {
    const json = loader();
    await machine.consume(`${LOAD} -o json -- cat -n`, json).ended;
    deepEqual(json.inputs.map((input) => JSON.parse(input).length), [2, 2, 1]);
  }),
);

for (const protocol of ["classic", "consumer"]) {
  Deno.test(
    `a slow command keeps its partitions while another member joins (${protocol} protocol)`,
    withTopic(async (cluster, machine) => {
      const both = loader((input) =>
        cluster.sleep(input.includes("a") ? 6 * MINUTE_MS : 0).then(() => 0)
      );
      const line = `${LOAD} -X group.protocol=${protocol} -- cat`;
      const first = machine.consume(line, both);
      await cluster.sleep(5000);
      const second = new MemberMachine(cluster, "other", 2).consume(line, both);
      deepEqual([await first.ended, await second.ended], [0, 0]);
      deepEqual(both.inputs, ["a\nb\n", "c\nd\n", "e\n"]);
      equal(first.process.stderr, "");
    }),
  );
}

Deno.test(
  "a crash repeats only the batch that was running",
  withTopic(async (_, machine) => {
    const { sim } = machine;
    const crashing = loader((input) => {
      if (!input.includes("c")) return 0;
      sim.host.clock.after(1, () => sim.crash("kill"));
      return sleep(sim.host.clock, 2).then(() => 0);
    });
    equal(await machine.consume(`${LOAD} -- cat`, crashing).ended, null);
    const next = loader();
    equal(await machine.consume(`${LOAD} -- cat`, next).ended, 0);
    deepEqual(next.inputs, ["c\nd\n", "e\n"]);
  }),
);

Deno.test(
  "without an end, a batch starts at its age, and SIGTERM commits the running one",
  withTopic(async (cluster, machine) => {
    const slow = loader(() => cluster.sleep(10_000).then(() => 0));
    const { ended, process } = machine.consume(
      "t -g db --batch-age 5s -- cat",
      slow,
    );
    await cluster.sleep(4000);
    deepEqual(slow.inputs, []);
    await cluster.sleep(2000);
    await cluster.kq("produce t", "f\n");
    process.signal("SIGTERM");
    equal(await ended, 0);
    deepEqual(slow.inputs, ["a\nb\nc\nd\ne\n"]);
    equal(await cluster.kq("consume t -g db --until-end"), "f\n");
  }),
);

Deno.test(
  "a wrong command line reads nothing, and -- before the topics only ends the flags",
  withTopic(async (_, machine) => {
    for (
      const [line, code, message] of [
        ["t -- cat", 2, /needs a group/],
        ["t -g db -- ./missing", 127, /cannot run "\.\/missing"/],
        ["t -g db --output-dir /lake -- cat", 2, /mutually exclusive/],
        ["t -g db --job-timeout 1s", 2, /needs a command/],
        ["t -g db --reject-code 3", 2, /needs a command/],
        ["t -g db --dead-letter-topic t -- cat", 2, /also reads t/],
        ["t -g db --share -- cat", 2, /mutually exclusive/],
      ] as const
    ) {
      const { ended, process } = machine.consume(line);
      equal(await ended, code, line);
      match(process.stderr, message);
    }
    const { ended, process } = machine.consume("-g db --until-end -- t");
    equal(await ended, 0);
    ok(process.stdout.startsWith("a\n"));
  }),
);

Deno.test("a member that prints up to the end does not exit in the middle of a rebalance", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t other -p 1");
    await cluster.kq("produce t", "a\n".repeat(10));
    const reader = new MemberMachine(cluster, "a");
    // It takes 10 s to print, and longer than one poll to rejoin.
    cluster.terminal.net.slow("b4", "a", 50);
    const { ended, process } = reader.consume(
      "t -g g --until-end -X max.poll.records=1",
    );
    const write = process.writeStdout.bind(process);
    process.writeStdout = (bytes) =>
      write(bytes).then(() => cluster.sleep(1000));
    await cluster.sleep(2000);
    const stop = cluster.startInBackground("consume other -g g --timeout=1m");
    equal(await ended, 0, process.stderr);
    equal(process.stdout, "a\n".repeat(10));
    await stop();
  }));
