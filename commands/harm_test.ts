// The rule for harm (`core/tools/cli/harm.ts`), for every changing command, without a terminal.

import { deepEqual, equal, match, notEqual } from "node:assert/strict";
import { DAY_MS } from "../core/platform/base/units.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import type { RunOptions } from "../core/testing/scenarios/commands/terminal.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";
import type { Harm } from "../core/tools/cli/harm.ts";
import { commands } from "./mod.ts";

/**
 * `$T` is a topic with an hour-old record and two new ones in each of three partitions, and the
 * group `$T` is at offset 1. A final `<<< TEXT` in a line is its input, where `$OLD` is ten days ago.
 */
interface Row {
  readonly harmful: string;
  /** The nearest line that does no harm. It runs on a topic of its own. */
  readonly harmless: string;
  readonly harm: Harm;
  readonly flag: "yes" | "force";
  /** Its output shows the change. */
  readonly effect: string;
  /** By default, 2 for `yes` and 3 for `force`. */
  readonly exitCode?: number;
  readonly setup?: readonly string[];
  readonly user?: RunOptions["user"];
  /** Whether a producer writes to `$T` while `harmful` runs. */
  readonly hasProducer?: true;
}

const SETTINGS = "config get topic $T";
const DELETES = {
  harm: "delete records for good",
  flag: "yes",
  effect: SETTINGS,
} as const;
const SKIPS = {
  harm: "skip unread records",
  flag: "force",
  effect: "offset export $T",
} as const;
const MISPLACES = {
  harm: "misplace keys",
  flag: "yes",
  effect: "topic list $T",
  setup: ["config set topic $T cleanup.policy=compact --yes"],
} as const;
const EXPIRES = {
  harm: "write records that expire at once",
  flag: "yes",
} as const;
const OPENS = {
  harm: "widen access",
  flag: "force",
  effect: "acl list --topic $T",
  setup: [
    "acl add bob read --topic $T",
    "acl add bob read write --topic $T-other",
  ],
} as const;
const BACKUP = "backup create --to /$T --topic $T";
const RESTORE = "backup restore --from /$T --skip-groups";
const PRUNE = "apply - --prune --yes <<< prefixes: [$T]\n";

const ROWS: readonly Row[] = [
  {
    ...DELETES,
    harmful: "config set topic $T retention.ms=1m",
    harmless: "config set topic $T retention.ms=1d",
  },
  {
    ...DELETES,
    harmful: "config set topic $T cleanup.policy=compact",
    harmless: "config set topic $T cleanup.policy=delete",
  },
  {
    ...DELETES,
    setup: ["topic purge $T --all --yes"],
    harmful: "config set topic $T retention.ms=7",
    harmless: "config set topic $T retention.ms=8ms",
  },
  {
    ...DELETES,
    setup: [
      "config set topic $T cleanup.policy=compact retention.ms=1m segment.ms=1d --yes",
    ],
    harmful: "config unset topic $T cleanup.policy",
    harmless: "config unset topic $T segment.ms",
  },
  // This user cannot read the offsets, so the check cannot run.
  {
    ...DELETES,
    user: "tenant",
    setup: ["acl add tenant alter-configs --topic $T"],
    harmful: "config set topic $T retention.ms=1d",
    harmless: "config set topic $T retention.ms=30d",
  },
  {
    ...DELETES,
    harmful: "topic alter $T -c retention.ms=1m",
    harmless: "topic alter $T -c retention.ms=1d",
  },
  {
    ...MISPLACES,
    setup: [
      ...MISPLACES.setup,
      "topic create $T-empty -c cleanup.policy=compact",
    ],
    harmful: "topic alter $T -p 4",
    harmless: "topic alter $T-empty -p 4",
  },
  {
    ...DELETES,
    harmful: "apply - <<< topics: [{name: $T, config: {retention.ms: 1m}}]",
    harmless:
      "apply - <<< topics: [{name: $T, partitions: 4, config: {retention.ms: 1d}}]",
  },
  {
    ...DELETES,
    flag: "force",
    harmful: `${PRUNE}topics: [{name: $T, config: {retention.ms: 1m}}]`,
    harmless: `${PRUNE}topics: [{name: $T, config: {retention.ms: 1d}}]`,
  },
  {
    ...MISPLACES,
    harmful: "apply - <<< topics: [{name: $T, partitions: 4}]",
    harmless: "apply - <<< topics: [{name: $T-new, partitions: 4}]",
  },
  {
    ...OPENS,
    harmful: "acl remove bob --topic $T --yes",
    harmless: "acl remove bob read --topic $T-other --yes",
  },
  // This user cannot read allow.everyone.if.no.acl.found.
  {
    ...OPENS,
    user: "operator",
    setup: [...OPENS.setup, "acl add operator alter --cluster"],
    harmful: "acl remove bob --topic $T --yes",
    harmless: "acl remove bob read --topic $T-other --yes",
  },
  {
    ...SKIPS,
    harmful: "offset reset $T --topic $T --to-offset -1 --execute",
    harmless: "offset reset $T --topic $T --shift-by 550 --execute",
  },
  {
    ...SKIPS,
    harmful:
      "offset reset $T --topic $T --to-datetime 2172-01-01T00:00 --execute",
    harmless:
      "offset reset $T --topic $T --to-datetime 2001-01-01T00:00 --execute",
  },
  {
    ...SKIPS,
    harmful: "offset seek $T $T 550 --execute",
    harmless: "offset seek $T $T -3 --execute",
  },
  {
    ...SKIPS,
    harmful: "offset import - $T --execute <<< $T,0,550",
    harmless: "offset import - $T --execute <<< $T,1,3",
  },
  {
    ...SKIPS,
    setup: [
      "offset import - $T-far --exact --execute <<< $T,0,550",
      "offset seek $T-near $T 2 --execute",
    ],
    harmful: "offset copy --from $T-far --to $T --execute",
    harmless: "offset copy --from $T-near --to $T --execute",
  },
  {
    ...SKIPS,
    harmful: "streams reset $T --to-offset 550 --execute",
    harmless: "streams reset $T --execute",
  },
  {
    ...EXPIRES,
    exitCode: 1,
    effect: "consume $T --count",
    harmful: 'produce $T -i ndjson <<< {"value": "x", "timestamp": $OLD}',
    harmless: "produce $T <<< x",
  },
  {
    ...EXPIRES,
    effect: "topic list $T-new",
    setup: [BACKUP],
    harmful: `${RESTORE} --rename $T=$T-new -c retention.ms=60000`,
    harmless: `${RESTORE} --rename $T=$T-other`,
  },
  {
    harm: "bring back erased records",
    flag: "yes",
    effect: "topic list $T-new",
    setup: [BACKUP, "topic erase $T:0 --from-offset 1 --to-offset 2 --yes"],
    harmful: `${RESTORE} --rename $T=$T-new`,
    harmless: `${RESTORE} --exclude $T`,
  },
  {
    harm: "widen access",
    flag: "force",
    effect: "user list",
    setup: ["user create $T", BACKUP, "user delete $T --yes"],
    harmful: `${RESTORE} --overwrite --yes`,
    harmless: `${RESTORE} --overwrite --yes --skip-access`,
  },
  {
    harm: "widen access",
    flag: "force",
    effect: "user list -o wide",
    setup: [
      "user create $T",
      BACKUP,
      "user rotate $T --iterations 5000",
    ],
    harmful: `${RESTORE} --overwrite --yes`,
    harmless: `${RESTORE} --overwrite --yes --skip-access`,
  },
  {
    harm: "copy records with a different result",
    flag: "yes",
    effect: "consume $T-short --count",
    setup: ["topic create $T-short -p 3 -c cleanup.policy=compact"],
    harmful: "topic copy $T $T-short",
    harmless: "topic copy $T $T-new",
  },
  {
    harm: "select the wrong records",
    flag: "force",
    effect: "consume $T --count",
    setup: ['produce $T <<< {"customer": 1}'],
    harmful: "topic erase $T --where value.custmer!=1 --yes",
    harmless: "topic erase $T --where value.customer!=1 --yes",
  },
  {
    harm: "make records undecodable for good",
    flag: "yes",
    effect: "consume $T --until-end --decode auto",
    setup: [
      'schema register $T-key - --type AVRO <<< {"type":"enum","name":"K$T","symbols":["A"]}',
      'schema register $T-value - --type AVRO <<< {"type":"enum","name":"V$T","symbols":["A"]}',
      'produce $T --encode value <<< "A"',
      "schema delete $T-key",
      "schema delete $T-value",
    ],
    harmful: "schema delete $T-value --permanent",
    harmless: "schema delete $T-key --permanent",
  },
  {
    harm: "leave records behind",
    flag: "force",
    effect: "mirror status --topics $T -t $T -o ndjson",
    setup: ["mirror start --topics $T &"],
    hasProducer: true,
    harmful: "mirror promote --topics $T -t $T --yes",
    harmless: "mirror promote --topics $T -t $T --yes",
  },
];

/** Their harm needs another kind of cluster: see `remove_voter_test.ts` and `redrive_test.ts`. */
const TESTED_ELSEWHERE = [
  "capture",
  "capture remove",
  "kraft remove-voter",
  "queue redrive",
];

/**
 * These do only what their line names, or reject the rest whatever the caller is.
 * `exit_codes_test.ts` and their own tests run them without a terminal.
 */
const WITHOUT_HARM = `
  acl add, backup create, backup prune, broker add, broker catch-up, broker demote, broker drain,
  broker promote, broker reload, broker remove, broker replace, certs create, certs renew,
  certs rotate-ca, cluster claim-store, cluster init, cluster recover, cluster repair, compact,
  coordinator grow, coordinator restore, coordinator shrink, election preferred, election unclean,
  fault add, fault clear, fault move-leader, fault pause, fault rebalance, fault restart,
  fault resume, fault start, fault stop, group delete, kraft export, log purge, log verify,
  mirror return, offset delete, perf produce, quota set, quota unset, reassign cancel,
  reassign execute, schema compat, schema register, topic create, topic delete,
  topic purge, topic undelete, txn abort, user create, user delete, user rotate, zk acl, zk create,
  zk delete, zk secure, zk set`.trim().split(/,\s+/);

Deno.test("every changing command has a row, or is known to do no unnamed harm", async () => {
  const unlisted: string[] = [];
  for (const { name, load } of commands) {
    const isListed = [...WITHOUT_HARM, ...TESTED_ELSEWHERE].includes(name) ||
      ROWS.some(({ harmful }) => harmful.startsWith(`${name} `));
    if (isListed !== "dry-run" in (await load()).default.flags) {
      unlisted.push(name);
    }
  }
  deepEqual(unlisted, []);
});

/** Creates the row's topic and group, and runs its setup. */
async function prepare(cluster: CommandCluster, row: Row, topic: string) {
  const nowMs = cluster.terminal.host.clock.wallMs();
  const partsOf = (text: string): string[] =>
    text.replaceAll("$T", topic).replaceAll("$OLD", `${nowMs - 10 * DAY_MS}`)
      .split(" <<< ");
  const attempt = (text: string, flag = "") => {
    const [line, stdin] = partsOf(text);
    return cluster.attempt(line + flag, { stdin, user: row.user });
  };
  const effect = async (): Promise<string> =>
    (await cluster.attempt(partsOf(row.effect)[0])).stdout
      .replaceAll(/"\w+Behind":[^,}]*/g, "");
  await cluster.kq(`topic create ${topic} -p 3`);
  for (const times of [[nowMs - 3_600_000], [nowMs, nowMs]]) {
    const records = times.flatMap((timestamp) =>
      [0, 1, 2].map((partition) =>
        JSON.stringify({ partition, timestamp, key: "k", value: "v" })
      )
    );
    await cluster.kq(`produce ${topic} -i ndjson`, records.join("\n"));
  }
  await cluster.kq(`offset seek ${topic} ${topic} 1 --execute`);
  for (const [line, stdin] of (row.setup ?? []).map(partsOf)) {
    if (line.endsWith(" &")) {
      const stop = cluster.startInBackground(line.slice(0, -2));
      await cluster.sleep(3000);
      await stop();
    } else await cluster.kq(line, stdin);
  }
  return { attempt, effect };
}

async function checkHarmful(
  cluster: CommandCluster,
  row: Row,
  topic: string,
): Promise<void> {
  const { attempt, effect } = await prepare(cluster, row, topic);
  const before = await effect();
  const producing = row.hasProducer &&
    cluster.kq(`produce ${topic} --rate 2`, "x\n".repeat(20));
  const rejected = await attempt(row.harmful);
  match(
    rejected.stderr,
    new RegExp(
      `because this change may ${row.harm}; to accept that, add --${row.flag}`,
    ),
  );
  equal(rejected.exitCode, row.exitCode ?? (row.flag === "yes" ? 2 : 3));
  equal(await effect(), before);

  const accepted = await attempt(row.harmful, ` --${row.flag}`);
  equal(accepted.exitCode, 0, accepted.stderr);
  notEqual(await effect(), before);
  await producing;
}

Deno.test("a change that does harm needs its flag, and one that does none asks nothing", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.startMirrorTarget();
    for (const [index, row] of ROWS.entries()) {
      await checkHarmful(cluster, row, `t${index}x`).catch((cause) => {
        throw new Error(`kq ${row.harmful}`, { cause });
      });
      const { attempt } = await prepare(cluster, row, `t${index}y`);
      const { exitCode, stderr } = await attempt(row.harmless);
      equal(exitCode, 0, `kq ${row.harmless}: ${stderr}`);
    }
  }, { "allow.everyone.if.no.acl.found": "true" }));

Deno.test("a terminal gets the question, and a dry run names the flag", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.kq("offset seek g t 1 --execute");
    const line = "offset seek g t:0 550";
    const reply = (stdin: string) =>
      cluster.attempt(`${line} --execute`, {
        process: new FakeProcess({ stdin, stdinIsTerminal: true }),
      });
    const preview = await cluster.attempt(line);
    match(preview.stderr, /skips 2 offsets that it has not read/);
    match(
      preview.stderr,
      /^note: this change needs --force: it may skip unread records$/m,
    );
    equal(preview.exitCode, 0);
    const declined = await reply("n\n");
    match(
      declined.stderr,
      /This change may skip unread records. Continue\? \[y\/N\]/,
    );
    equal(declined.exitCode, 3);
    match(await cluster.kq("offset export g"), /^t,0,1$/m);
    equal((await reply("y\n")).exitCode, 0);
    match(await cluster.kq("offset export g"), /^t,0,3$/m);
  }));
