// Looking at a topic: with an application's client file, counting, and the newest records.

import { equal, match } from "node:assert/strict";
import { createGroupConsumer } from "../../core/client/group_consumer.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("consume commits only when asked to, and says what it chose", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.kq("offset seek app t:0 1 --execute");
    const expect = async (
      flags: string,
      settings: string[],
      values: string,
      note: RegExp,
      offset = 1,
    ) => {
      const { stdout, stderr } = await cluster.attempt(`consume t:0 ${flags}`, {
        settings,
        process: new FakeProcess({ stdoutIsTerminal: flags === "--until-end" }),
      });
      equal(stdout.replaceAll("\n", ""), values, `${flags}: ${stderr}`);
      match(stderr, note);
      equal(await cluster.kq("offset export app"), `t,0,${offset}\n`, flags);
    };
    const app = ["group.id=app"];
    const off = "enable.auto.commit=false";
    await expect(
      "--until-end",
      app,
      "bc",
      /offsets of group app from the client file.*\nwarning: .* --from-beginning/,
    );
    await expect(
      "--until-end",
      ["group.id=new"],
      "abc",
      /^starting at the offsets of group new [^\n]*\n$/,
    );
    await expect(
      "-s -1 --until-end",
      [...app, off],
      "c",
      /not using group app/,
    );
    await expect("--from-beginning --until-end", app, "abc", /^not using.*\n$/);
    await expect("--count", app, "3", /group app from the client file\n$/);
    await expect("-g app -n 1", [off], "b", /enable.auto.commit=false/);
    await expect(`-g app --count -X ${off}`, [], "2", /without joining/);
    await expect("-g app --count", [], "", /cannot use a group/);
    await expect("--share", [], "", /use --group/);
    match(
      (await cluster.attempt("consume t", { user: "stranger" })).stderr,
      /No permission to describe topic t;/,
    );
    const latest = "auto.offset.reset=latest";
    await expect(
      `-X ${latest} --idle-timeout 1s`,
      [],
      "",
      /no record received/,
    );
    await expect("--until-end", [latest], "abc", /^$/);
    await expect(
      "-g app -s 0 -n 1",
      app,
      "b",
      /--from-offset is ignored in 1 of 1/,
      2,
    );
  }));

Deno.test("a job commits for the group in its client file, unless another program is a member", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t other -p 1");
    await cluster.kq("produce t", "a\nb\nc\n");
    const job = () =>
      cluster.attempt("consume t -n 1 --timeout=1m", {
        settings: ["group.id=job", "client.id=export"],
      });
    match(
      (await job()).stderr,
      /reading as group job from the client file, and committing/,
    );
    const application = createGroupConsumer(cluster.terminal.host, {
      "bootstrap.servers": "b1:9092",
      "group.id": "job",
      "client.id": "export",
    });
    application.subscribe(["other"]);
    await application.poll(5000);
    match((await job()).stderr, /another program has live members/);
    await application.close();
    for (const [clientId, value] of [["export", "b\n"], ["kq", "c\n"]]) {
      const stop = cluster.startInBackground(
        `consume other -g job -X client.id=${clientId}`,
      );
      await cluster.sleep(1000);
      const { stdout, stderr } = await job();
      await stop();
      equal(stdout, value, stderr);
    }
    match(await cluster.kq("offset export job"), /^t,0,3$/m);
  }));

Deno.test("--commit and --no-commit replace the guess", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    for (
      const [flags, value, offset] of [
        ["--commit", "a", 1],
        ["--no-commit", "b", 1],
        ["--no-commit --group app", "b", 1],
        [
          "--commit --from-beginning -X enable.auto.commit=false",
          "b",
          2,
        ],
      ] as const
    ) {
      const { stdout } = await cluster.attempt(`consume t:0 -n 1 ${flags}`, {
        settings: ["group.id=app"],
      });
      equal(stdout, `${value}\n`, flags);
      equal(await cluster.kq("offset export app"), `t,0,${offset}\n`, flags);
    }
    for (
      const flags of [
        "--commit",
        "-g app --commit --no-commit",
        "-g app --commit --count",
        "-g app --share --no-commit",
      ]
    ) {
      equal((await cluster.attempt(`consume t ${flags}`)).exitCode, 2, flags);
    }
  }));

Deno.test("--count and --last cover the whole topic", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 3");
    for (const [index, value] of ["a1", "b1", "a2", "b2", "b3"].entries()) {
      await cluster.kq(
        `produce t -p ${index % 3} -k : --transactional-id x`,
        `\n\nk:${value}\n\n`,
      );
    }
    equal(await cluster.kq("consume t --count"), "5\n");
    equal(
      await cluster.kq("consume t --count --grep a -o ndjson"),
      '{"count":2}\n',
    );
    equal(await cluster.kq("consume t --last 3"), "a2\nb2\nb3\n");
    equal(await cluster.kq("consume t --last 9 -f %v"), "a1b1a2b2b3");
    equal(await cluster.kq("consume t --last 1 --grep 1"), "b1\n");
    const live = await cluster.attempt("consume t:0 -s -1 --until-end", {
      beforeWrite: async () => void await cluster.kq("produce t -p 0", "new\n"),
    });
    equal(live.stdout, "new\n");
  }));
