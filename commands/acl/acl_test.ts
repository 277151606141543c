// `kq acl` and `kq quota`, typed as a user would.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  startTestBroker,
  type TestBroker,
} from "../../core/testing/fixtures/command_world.ts";

/** Runs command lines; names must not contain spaces. */
type Kq = (line: string) => Promise<{
  readonly exitCode: number;
  readonly rows: readonly Record<string, unknown>[];
  readonly stderr: string;
}>;

async function withBroker(
  overrides: readonly string[],
  use: (kq: Kq, broker: TestBroker) => Promise<void>,
): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "kq-access-" });
  const broker = await startTestBroker(
    `${directory}/data`,
    overrides.flatMap((each) => ["--override", each]),
  );
  try {
    await use(async (line) => {
      const { exitCode, stdout, stderr } = await broker.kq(line.split(" "));
      const rows = stdout.startsWith("[") ? JSON.parse(stdout) : [];
      return { exitCode, rows, stderr };
    }, broker);
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
}

const AUTHORIZER = "authorizer.class.name=" +
  "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

Deno.test("ACLs are added, take effect, and are removed without affecting others", () =>
  withBroker(
    [AUTHORIZER, "super.users=User:ANONYMOUS;User:root"],
    async (kq) => {
      const users = ["alice", "bob", "*"];
      for (const user of users) {
        const added = await kq(
          `acl add ${user} read write --topic orders -o json`,
        );
        equal(added.exitCode, 0, added.stderr);
        equal(added.rows.length, 2);
      }
      await kq("acl add alice write --topic ord --prefix --deny --host ::1");
      const check = async (line: string) => {
        const { exitCode, rows } = await kq(`acl check ${line} -o json`);
        return [exitCode, rows[0].reason];
      };
      deepEqual(await check("bob write --topic orders"), [
        0,
        'allow User:bob to write topic "orders"',
      ]);
      deepEqual(
        await check("alice write --topic orders --host 0:0:0:0:0:0:0:1"),
        [
          3,
          `deny User:alice to write each topic with prefix "ord" from ::1`,
        ],
      );
      deepEqual(await check("carol delete --topic orders"), [
        3,
        "no ACL allows it",
      ]);
      deepEqual(await check("carol read --group g"), [
        3,
        "the resource has no ACLs, and allow.everyone.if.no.acl.found is false",
      ]);
      deepEqual(await check("root delete --topic orders"), [
        0,
        "the user is in super.users",
      ]);
      const removed = await kq("acl remove bob --topic orders --yes -o json");
      equal(removed.rows.length, 2);
      const { rows } = await kq("acl list --topic orders -o json");
      deepEqual(
        rows.map((row) => `${row.principal} ${row.operation} ${row.name}`)
          .sort(),
        [
          "User:* read orders",
          "User:* write orders",
          "User:alice read orders",
          "User:alice write ord",
          "User:alice write orders",
        ],
      );
    },
  ));

Deno.test("a broker without an authorizer reports that, and stores no ACL", () =>
  withBroker([], async (kq) => {
    const { exitCode, stderr } = await kq("acl add alice read --topic t");
    equal(exitCode, 1);
    match(stderr, /No Authorizer is configured/);
  }));

Deno.test("quotas are set, listed and deleted", () =>
  withBroker([], async (kq) => {
    await kq("quota set --user alice produce=10MB/s requests=50%");
    await kq("quota set --user-defaults --client c consume=1MiB");
    const listed = async () =>
      (await kq("quota list -o json")).rows.map((row) =>
        `${row.user} ${row.clientId} ${row.quota}=${row.value}`
      );
    deepEqual(await listed(), [
      "alice null producer_byte_rate=10000000",
      "alice null request_percentage=50",
      "<default> c consumer_byte_rate=1048576",
    ]);
    await kq("quota unset --user alice produce");
    await kq("quota unset --user-defaults --client c");
    deepEqual(await listed(), ["alice null request_percentage=50"]);
    const wrong = [
      ["quota set produce=1", /specify a quota entity/],
      ["quota set --user a produse=1", /did you mean "produce"/],
      ["quota set --user a produce=fast", /10MB\/s/],
      [
        "quota set --user a --ip 1.2.3.4 produce=5",
        /an IP cannot be combined with other entity types/,
      ],
    ] as const;
    for (const [line, reason] of wrong) {
      match((await kq(line)).stderr, reason, line);
    }
  }));
