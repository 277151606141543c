// kq apply and kq export, against a broker that was started with --apply.

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { startTestBroker } from "../../testing/fixtures/command_world.ts";
import { parseDefinition } from "./definition.ts";

const FILE = `topics:
  - name: orders
    partitions: 3
    config:
      retention.ms: 9223372036854775807
      cleanup.policy: [compact, delete]
      min.cleanable.dirty.ratio: 0.50
  - name: 007
users:
  - name: billing
    password: {env: SECRET}
acls:
  - {principal: billing, operations: [read, describe], topic: ord, pattern: prefixed}
quotas:
  - {user: billing, producer_byte_rate: 10MB/s}
`;

Deno.test("errors in a file are reported with their line", async () => {
  const cases: [string, RegExp][] = [
    [FILE.replace("partitions", "partitons"), /f:3 partitons: .*"partitions"/],
    [FILE.replace("    partitions", "\tpartitions"), /f:3 a tab/],
    [FILE.replace("007", "orders"), /f:8 .*duplicate of line 2/],
    [`${FILE}topics: []\n`, /f:16 topics: duplicate of line 1/],
    [FILE.replace("{env: SECRET}", "hunter2"), /f:11 password: expected/],
    [FILE.replace("read,", "raed,"), /f:13 .*"read"/],
    ["topics:\n", /f:1 topics: expected a list/],
    ["", /expected at least one of/],
  ];
  for (const [text, error] of cases) {
    await rejects(parseDefinition(text, "f"), error);
  }
  deepEqual(
    await parseDefinition(FILE.replaceAll("\n", "\r\n"), "f"),
    await parseDefinition(FILE, "f"),
  );
});

Deno.test("apply is idempotent, validates first, and deletes only with --prune", async () => {
  const directory = await Deno.makeTempDir();
  await Deno.writeTextFile(`${directory}/f.yaml`, FILE);
  const broker = await startTestBroker(
    `${directory}/data`,
    [
      ...[
        "--apply",
        `${directory}/f.yaml`,
        "--override",
        "super.users=User:ANONYMOUS",
      ],
      ...[
        "--override",
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
      ],
    ],
    "PLAINTEXT",
    { env: { SECRET: "s" } },
  );
  const apply = async (stdin: string, exitCode: number, ...flags: string[]) => {
    const result = await broker.kq(["apply", "-", ...flags], { stdin });
    equal(result.exitCode, exitCode, result.stdout + result.stderr);
    return result.stdout + result.stderr;
  };
  try {
    match(await apply(FILE, 0, "--prune"), /no changes/);
    const exported = async (format = "yaml") =>
      (await broker.kq(["export", "-o", format])).stdout;
    const before = await exported();
    for (const format of ["yaml", "json"]) {
      await apply(await exported(format), 0, "--prune", "--dry-run");
    }
    const larger = FILE.replace("partitions: 3", "partitions: 4").replace(
      "007",
      "new",
    );
    match(await apply(larger, 6, "--dry-run"), /partitions: 3 -> 4/);
    match(
      await apply(FILE.replace("ns: 3", "ns: 2"), 2),
      /:3 partitions: .* has 3/,
    );
    match(
      await apply(larger.replace("retention.ms", "retention.mss"), 1),
      /:5 cannot update topic orders.*0 of 3/,
    );
    const empty = "{topics: [{name: orders}], users: [], acls: [], quotas: []}";
    await apply(empty, 0);
    await apply(empty, 2, "--prune");
    equal(await exported(), before);
    await apply(larger, 0);
    await apply(empty, 0, "--prune", "--yes");
    deepEqual(JSON.parse(await exported("json")), {
      topics: [{ name: "orders", partitions: 4, replicationFactor: 1 }],
      users: [],
      acls: [],
      quotas: [],
    });
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("--apply skips the changes that would delete records or misplace keys", async () => {
  const directory = await Deno.makeTempDir();
  const start = async (topics: string) => {
    await Deno.writeTextFile(`${directory}/f.yaml`, `topics: [${topics}]`);
    return await startTestBroker(`${directory}/data`, [
      "--apply",
      `${directory}/f.yaml`,
    ]);
  };
  const compacted = "name: prices, config: {cleanup.policy: compact}";
  let broker = await start(`{name: orders}, {name: empty}, {${compacted}}`);
  try {
    for (const topic of ["orders", "prices"]) {
      await broker.kq(["produce", topic, "--key", "k"], { stdin: "v\n" });
    }
    await broker.stop();
    const short = "config: {retention.ms: 7}";
    broker = await start(
      `{name: orders, partitions: 2, ${short}}, {name: empty, ${short}}, {${compacted}, partitions: 2}`,
    );
    const { stdout } = await broker.kq(["export", "-o", "json"]);
    const topics: { name: string; partitions: number; config?: object }[] =
      JSON.parse(stdout).topics;
    deepEqual(
      topics.map((each) => [
        each.name,
        each.partitions,
        Object.keys(each.config ?? {}),
      ]),
      [
        ["empty", 1, ["retention.ms"]],
        ["orders", 2, []],
        ["prices", 1, ["cleanup.policy"]],
      ],
    );
    match(
      broker.process.stderr,
      /skips "update topic orders .*may delete records for good; .* kq apply \S+ --yes/,
    );
    match(broker.process.stderr, /skips "update topic prices .*misplace keys/);
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a file's size, depth and aliases are limited", async () => {
  const level = (n: number) =>
    `x-${n}: &a${n} {<<: [${Array(9).fill(`*a${n - 1}`)}]}\n`;
  const merges = `x-0: &a0 {name: t}\n${
    [1, 2, 3, 4, 5, 6, 7].map(level).join("")
  }topics: [*a7]`;
  await rejects(parseDefinition(merges, "f"), /with its aliases expanded/);
  await rejects(
    parseDefinition(`topics: ${"[".repeat(100_000)}`, "f"),
    /f:1 is nested more than/,
  );
  await rejects(
    parseDefinition(`topics:\n${"- ".repeat(100_000)}`, "f"),
    /f:2 is nested more than/,
  );
  await rejects(
    parseDefinition(" ".repeat(9 * 2 ** 20), "f"),
    /is larger than/,
  );
  for (
    const text of [
      ",".repeat(250_001),
      "[[[[]]]],".repeat(60_000),
      "*a ".repeat(500_001),
    ]
  ) {
    await rejects(
      parseDefinition(`[${text}]`, "f"),
      /larger than 250000 entries: split/,
    );
  }
  await rejects(
    parseDefinition(`[${"&a ".repeat(250_001)}]`, "f"),
    /larger than 250000 anchors and tags/,
  );
  const [names, operations] = ["t", "read"].map((word) =>
    Array(1000).fill(word)
  );
  await rejects(
    parseDefinition(
      `acls: [{principal: a, topic: [${names}], operations: [${operations}]}]`,
      "f",
    ),
    /more than 1000000 values/,
  );
});
