// Names and records stay text: on a terminal, in a spreadsheet, and through an export.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { createAdmin } from "../core/client/admin.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";
import { OUTPUT_FORMATS } from "../core/tools/cli/args/flags.ts";

const ODD = "odd\x1b]0;title\x07\x9b\x7f\r\u202e.";

Deno.test("no format of rows sends control characters to a terminal", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t");
    await cluster.kq(
      "produce t -i ndjson",
      JSON.stringify({
        key: ODD,
        value: ODD,
        headers: [{ key: ODD, value: ODD }],
      }),
    );
    await cluster.kq(`offset seek ${ODD} t 1 --execute`);
    await cluster.kq("acl add tenant read --group odd\u202e");
    const lines = [
      ...[
        "consume t --until-end",
        "group list",
        `group describe ${ODD}`,
        "offset list --all-groups",
        "acl list",
      ]
        .flatMap((line) =>
          OUTPUT_FORMATS.map((format) => `${line} -o ${format}`)
        ),
      ...["table", "csv", "raw-csv", "json", "ndjson", "TABULAR"].map((
        format,
      ) => `sql --until-end -o ${format}`),
      "consume t --until-end",
      "consume t --last 1 -f %k%v{json}%h{%k=%v}",
      "offset export --all-groups",
      "export --only acls",
      "top --once --interval 100ms --view groups",
      "kafka-consumer-groups.sh --list",
      "kafka-consumer-groups.sh --describe --all-groups",
      "kafka-acls.sh --list",
    ];
    for (const line of lines) {
      const process = new FakeProcess({
        stdoutIsTerminal: true,
        stdin: "SELECT FROM_BYTES(value, 'utf8') FROM t;",
      });
      const { stdout, stderr } = await cluster.attempt(line, { process });
      if (!line.endsWith("name")) {
        match(stdout, /odd/, JSON.stringify(line + stderr));
      }
      doesNotMatch(
        stdout + stderr,
        /(?![\t\n])[\p{Cc}\u202e]/u,
        JSON.stringify(line),
      );
      if (line === "consume t --until-end -o ndjson") {
        equal(JSON.parse(stdout).value, ODD);
      }
    }
    equal(await cluster.kq("consume t --until-end"), `${ODD}\n`);
    const colored = await cluster.attempt("consume t -n 1 -f \\x1b[1m%V", {
      process: new FakeProcess({ stdoutIsTerminal: true }),
    });
    equal(colored.stdout, "\x1b[1m21");
  }));

Deno.test("consume -o csv escapes formulas and says so once, and -o raw-csv changes nothing", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t");
    await cluster.kq(
      "produce t -k :",
      "-:-5\n=1:\x1b\nk:@A1\n+1 (555) 010-0123:-1.5e3\n",
    );
    const csv = async (flags: string) => {
      const { stdout, stderr } = await cluster.attempt(
        `consume t --until-end -o ${flags}`,
      );
      return { cells: stdout.match(/(?<=Z,).*/g), stderr };
    };
    const [dash, phone] = ["-,-5", "+1 (555) 010-0123,-1.5e3"];
    const plain = await csv("csv");
    deepEqual(plain.cells, [dash, "'=1,\x1b", "k,'@A1", phone]);
    match(plain.stderr, /^note: .* apostrophe; -o raw-csv .*\n$/);
    deepEqual(await csv("raw-csv"), {
      cells: [dash, "=1,\x1b", "k,@A1", phone],
      stderr: "",
    });
    deepEqual((await csv("csv --escape-formulas")).cells![1], "'=1,\\u001b");
  }));

Deno.test("an offset export imports again, whatever the name of the group", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    const admin = createAdmin(cluster.terminal.host, {
      "bootstrap.servers": "b1:9092",
    });
    for (
      const group of [
        ...[
          ODD,
          "a\nb",
          "a\r\n\r\nb\r",
          "\n",
          'a"\n",b',
          '"',
          "a;b;c\nd",
          "g,t,0,1\nh",
          " a ",
          "=1",
          "'=1",
          "sep=;\n",
        ],
        ...["\ufeffa", "a\0b\0", "\0", "#a", "topic", "\u2028", "\ufffd", ""],
      ]
    ) {
      const commit = (offset: number) =>
        admin.alterGroupOffsets(
          group,
          [0, 1].map((partition) => ({ topic: "t", partition, offset })),
        );
      await commit(1);
      const exported = await cluster.kq("offset export --all-groups");
      await commit(2);
      await cluster.kq("offset import - --execute", exported);
      equal(
        await cluster.kq("offset export --all-groups"),
        exported,
        JSON.stringify(group),
      );
      await admin.deleteGroups([group]);
    }
    admin.close();
  }));
