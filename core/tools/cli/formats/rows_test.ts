import { equal } from "node:assert/strict";
import { FakeProcess } from "../../../testing/fakes/fake_process.ts";
import { OUTPUT_FORMATS, type OutputFormat } from "../args/flags.ts";
import { Output } from "../output.ts";
import { printDocument, printRows, type Row } from "./rows.ts";

const SHAPE = {
  columns: [
    { field: "name" },
    { field: "partitionCount" },
    { field: "topicId", wide: true as const },
  ],
  nameField: "name",
};

async function printed(format: OutputFormat, rows: Row[]): Promise<string> {
  const process = new FakeProcess();
  const out = new Output(process);
  await printRows(out, format, { ...SHAPE, rows });
  await out.flush();
  return process.stdout;
}

const ROWS: Row[] = [
  { name: "a", partitionCount: 12, topicId: "x,y", replicas: [1, 2] },
  { name: "long-name", partitionCount: 1, topicId: null, error: 'say "no"' },
];

Deno.test("printRows() prints each format", async () => {
  equal(
    await printed("table", ROWS),
    "NAME       PARTITION COUNT\na          12\nlong-name  1\n",
  );
  equal(
    await printed("wide", ROWS),
    "NAME       PARTITION COUNT  TOPIC ID\n" +
      "a          12               x,y\nlong-name  1                -\n",
  );
  equal(
    await printed("csv", ROWS),
    'name,partitionCount,topicId\na,12,"x,y"\nlong-name,1,\n',
  );
  equal(await printed("name", ROWS), "a\n");
  equal(
    await printed("yaml", ROWS.slice(0, 1)),
    "- name: a\n  partitionCount: 12\n  topicId: x,y\n  replicas:\n    - 1\n    - 2\n",
  );
  equal(
    JSON.stringify(JSON.parse(await printed("json", ROWS))),
    JSON.stringify(ROWS),
  );
  const lines = (await printed("ndjson", ROWS)).trim().split("\n");
  equal(
    lines.map((line) => JSON.stringify(JSON.parse(line))).join(),
    ROWS.map((row) => JSON.stringify(row)).join(),
  );
});

Deno.test("printRows() prints a valid document for no rows", async () => {
  const expected: { [F in OutputFormat]: string } = {
    table: "",
    wide: "",
    json: "[]\n",
    ndjson: "",
    yaml: "[]\n",
    csv: "name,partitionCount,topicId\n",
    "raw-csv": "name,partitionCount,topicId\n",
    name: "",
  };
  for (const format of OUTPUT_FORMATS) {
    equal(await printed(format, []), expected[format], format);
  }
});

Deno.test("a table cannot move the cursor", async () => {
  const row = { name: "a\x1b[2Jb\nc", partitionCount: 1, topicId: null };
  equal(
    await printed("table", [row]),
    "NAME            PARTITION COUNT\na\\u001b[2Jb\\nc  1\n",
  );
});

Deno.test("printDocument() prints one field per line", async () => {
  const process = new FakeProcess();
  const out = new Output(process);
  await printDocument(out, "table", { clusterId: "abc", controllerId: null });
  await out.flush();
  equal(process.stdout, "CLUSTER ID     abc\nCONTROLLER ID  -\n");
});

Deno.test("a terminal gets units and colors, and a pipe gets neither", async () => {
  const row = {
    state: "Stable",
    lagSeconds: 518728.87,
    timeoutMs: 3_900_000,
    startTimeMs: 1.7e12,
    sizeBytes: 2500,
  };
  const table = async (
    stdoutIsTerminal: boolean,
    env: Record<string, string>,
  ) => {
    const process = new FakeProcess({ stdoutIsTerminal, env });
    const out = new Output(process);
    await printRows(out, "table", {
      columns: Object.keys(row).map((field) => ({ field })),
      nameField: "state",
      rows: [row],
    });
    await out.flush();
    return process.stdout;
  };
  const plain =
    "STATE   LAG TIME  TIMEOUT  START TIME                SIZE BYTES\n" +
    "Stable  6d        1h 5m    2023-11-14T22:13:20.000Z  2.5 kB\n";
  equal(await table(true, { TERM: "xterm", NO_COLOR: "1" }), plain);
  equal(await table(true, { TERM: "dumb" }), plain);
  equal(
    await table(true, { TERM: "xterm" }),
    plain.replace("Stable", "\x1b[32mStable\x1b[0m"),
  );
  equal(
    await table(false, { TERM: "xterm" }),
    "STATE   LAG SECONDS  TIMEOUT MS  START TIME MS  SIZE BYTES\n" +
      "Stable  518728.87    3900000     1700000000000  2500\n",
  );
});

Deno.test("a table fits its terminal, and keeps every value whole", async () => {
  const rows = [0, 1].map((partition) => ({
    topic: "orders",
    partition,
    committedOffset: 5,
    member: "billing-1-7f3a9c",
    note: partition === 0 ? "the leader of this partition is offline" : null,
  }));
  const table = async (format: OutputFormat, width: number) => {
    const process = new FakeProcess({ stdoutIsTerminal: true });
    process.stdoutColumns = width;
    const out = new Output(process);
    const columns = Object.keys(rows[0]).map((field) => ({ field }));
    await printRows(out, format, { columns, nameField: "topic", rows });
    await out.flush();
    return process.stdout;
  };
  equal(
    await table("table", 80),
    `TOPIC   PARTITION  COMMITTED  MEMBER            NOTE
                   OFFSET
orders  0          5          billing-1-7f3a9c  the leader of this partition is
                                                offline
orders  1          5          billing-1-7f3a9c  -
`,
  );
  equal(
    await table("table", 60),
    `TOPIC   PARTITION  COMMITTED OFFSET  MEMBER
orders  0          5                 billing-1-7f3a9c
orders  1          5                 billing-1-7f3a9c

TOPIC   PARTITION  NOTE
orders  0          the leader of this partition is offline
orders  1          -
`,
  );
  equal(await table("wide", 60), await table("table", 200));
  equal((await table("table", 5)).split("billing-1-7f3a9c").length, 3);
  rows[0].note =
    "run kq election unclean --topic orders --partition 0 --dry-run";
  equal((await table("table", 60)).split(rows[0].note).length, 2);
  equal(
    await printed("table", [{ name: "日本 語の名", partitionCount: 1 }]),
    "NAME    PARTITION COUNT\n日本 語の名  1\n",
  );
});
