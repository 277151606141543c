// Other tools' spellings: each row does what its translation does, and a line that could mean
// two things fails with the fix.

import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import { withBrokers } from "../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../core/testing/lazy_modules.ts";
import {
  BROKER_SETTINGS,
  FILES,
  SpellingScene,
} from "../core/testing/scenarios/commands/spelling_scene.ts";
import {
  CONFLICTS,
  SPELLINGS,
} from "../core/tools/cli/args/spellings/table.ts";
import { translate } from "../core/tools/cli/args/spellings/translate.ts";
import { commands } from "./mod.ts";

await loadLazyModules();

function translateLine(line: string) {
  const entry = commands.find(({ name }) => `${line} `.startsWith(`${name} `));
  return translate({ leading: [], argv: line.split(" "), entry }, commands);
}

function withScene(test: (scene: SpellingScene) => Promise<void>) {
  return withBrokers(1, async ({ zk: { host }, bootstrap }) => {
    for (const [name, text] of Object.entries(FILES)) {
      const file = host.disk.open(`/zk/${name}`, "create");
      file.writeAt(new TextEncoder().encode(text), 0);
      file.close();
    }
    const env = { KQ_BOOTSTRAP_SERVER: bootstrap };
    await test(
      new SpellingScene(
        (words, stdin) => runCommand(words, { host, env, stdin }),
        bootstrap,
        "/zk",
      ),
    );
  }, {
    overridesOf: () => ({
      ...BROKER_SETTINGS,
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    }),
  });
}

for (const [tool, rows] of Map.groupBy(SPELLINGS, ({ tool }) => tool)) {
  Deno.test(`each spelling of ${tool} does what its translation does`, () =>
    withScene(async (scene) => {
      for (const row of rows) {
        const [typed, translated] = row.example;
        ok((await translateLine(typed))?.rows.includes(row), typed);
        equal(await translateLine(translated), null, translated);
        const expected = await scene.outcomeOf(translated);
        equal(expected.exitCode, 0, `${translated}: ${expected.stderr}`);
        const actual = await scene.outcomeOf(typed);
        for (
          const field of ["exitCode", "stdout", "stderr", "state"] as const
        ) {
          equal(`${typed}: ${actual[field]}`, `${typed}: ${expected[field]}`);
        }
      }
    }));
}

Deno.test("formats of kcat and Kafka print null, headers and timestamps as those tools do", () =>
  withScene(async (scene) => {
    for (
      const [line, output] of [
        [
          "consume orders -f {%k{%s}%h|%%s\\n --until-end",
          "{k0{v0}a=1,b=NULL|%s\n{{v1}|%s\n{k2{}|%s\n{{}c=|%s\n",
        ],
        ["-Cet orders -K: -D|", "k0:v0|:v1|k2:|:|"],
        [
          "consume orders -n 2 --property print.headers=true --property print.timestamp=true --property print.key=true",
          "CreateTime:1700000000000\ta:1,b:null\tk0\tv0\n" +
          "CreateTime:1700000001000\tNO_HEADERS\tnull\tv1\n",
        ],
        [
          "consume orders -n 1 --property print.key=true --property key.separator={%\\t",
          "k0{%\\tv0\n",
        ],
      ] as const
    ) {
      const { exitCode, stdout } = await scene.outcomeOf(line);
      deepEqual([exitCode, stdout], [0, output]);
    }
  }));

Deno.test("kcat's and rpk's spellings split lines as those tools do", () =>
  withBrokers(1, async ({ zk: { host }, bootstrap }) => {
    const env = { KQ_BOOTSTRAP_SERVER: bootstrap };
    const kq = async (line: string, stdin = ""): Promise<string> =>
      (await runCommand(line.split(" "), { host, env, stdin })).stdout;
    for (
      const [index, [line, records]] of [
        ["-P -t", "~=a:1\r|~=:2|~=b:|~=c|"],
        ["-P -K: -t", "a=1\r|=2|b=|~=c|"],
        ["-P -Z -K: -t", "a=1\r|~=2|b=~|~=c|"],
        ["topic produce", "~=a:1\r|~=|~=:2|~=b:|~=c|~=|"],
      ].entries()
    ) {
      await kq(`${line} t${index}`, "a:1\r\n\n:2\nb:\nc\n\n");
      equal(
        await kq(`consume t${index} --until-end -f %k{or[~]}=%v{or[~]}|`),
        records,
      );
    }
  }));

const SEEK = "group seek billing --to start --topics orders --allow-new-topics";

Deno.test("a translation keeps kq's confirmations and previews", () =>
  withScene(async (scene) => {
    const { state } = await scene.outcomeOf("topic list");
    for (
      const line of [
        "topic --delete --topic orders",
        "group --delete --group billing",
        "group --reset-offsets --group billing --all-topics --to-earliest",
        "offset reset billing --all-topics --to start",
        "group seek billing --all-topics --to-earliest",
        `${SEEK} --dry-run`,
        "topic --yes --if-exists -- --delete orders",
        "topic describe orders --delete --yes",
        "topic --list --delete --topic orders --yes",
      ]
    ) equal((await scene.outcomeOf(line)).state, state, line);
    notEqual(
      (await scene.outcomeOf(SEEK)).state,
      state,
    );
  }));

Deno.test("flags are translated in each form, and values are left alone", async () => {
  for (
    const [line, words] of [
      [
        "consume -torders -eqc1",
        "consume --topic=orders --until-end --max-messages 1",
      ],
      ["consume -t a -e 5", "consume --topic a -e 5"],
      [
        "consume --num=5 --grep -t -- -C",
        "consume --max-messages=5 --grep -t -- -C",
      ],
      ["topic delete a --force=false", "topic delete a --yes=false"],
      ["topic create --create a", "topic create a"],
      [
        "topics -partitions 1 --create --topic a",
        "topic create --partitions 1 --topic a",
      ],
      [
        "consume a --num 1 --format json",
        "consume a --max-messages 1 --format json",
      ],
      [
        "acl add a read --topic a,b -g c",
        "acl add a read --topic a,b --group c",
      ],
    ]
  ) equal((await translateLine(line))?.words.join(" "), words);
});

const ACL = "--allow-principal User:a --topic t";
const ERRORS: readonly (readonly [line: string, fix: RegExp])[] = [
  ["consume -t t -f %T", /write %d for the timestamp/],
  ["consume -t t -Z", /%v\{or\[NULL\]\}/],
  ["consume -G g -o beginning t", /kq offset reset/],
  ["consume -t t -s avro -r http://r", /--decode value/],
  ["produce -t t -k a", /in kcat, .* write --key or --key-separator/],
  ["produce -t t -H a", /-i ndjson/],
  ["produce -t t a.txt", /add -l for lines/],
  ["topic consume t --format json", /-o ndjson/],
  ["topic consume t -n 0", /^kq consume: .*omit it \(kq consume --help\)/],
  ["topic produce t -k a", /in rpk .* write --key or --key-separator/],
  ["topic produce t -H a:b=c", /-H KEY=VALUE/],
  ["topic produce t --key k -Z", /omit -Z for values/],
  ["topic produce t -f %t:%v\\n", /once for each topic/],
  ["topic produce t -p 0 -f %p:%v\\n", /kq produce without -p/],
  ["topic produce t --key k -f %k:%v\\n", /omit --key/],
  ["topic produce t -f %v{json}", /rpk compacts/],
  ["-C -t t -X group.id=g", /only with -G or -o stored/],
  ["topic consume -r ord", /kq consume -r, with \.\*/],
  ["consume t --follow -n 5", /--from-offset -N/],
  ["consume t --follow --tail 5", /--from-offset -N/],
  ["consume t --raw -g g", /add --commit or --no-commit/],
  ["group seek g --to end", /add --topics TOPIC/],
  ["group seek g --to end --topics t", /add --allow-new-topics/],
  ["group --reset-offsets --group g --to-offset -2", /--to-earliest/],
  ["config --describe --entity-type users --entity-default", /kq quota set/],
  [`acl add ${ACL} --deny`, /either allows or denies/],
  ["acl add a read --deny-host h --topic t", /needs --deny-principal/],
  [`acl add ${ACL} --allow-principal User:b`, /once for each/],
  [`acl add ${ACL} --producer --group g`, /only --topic/],
  [
    `acl --add ${ACL} --operation Alter --cluster --resource-pattern-type prefixed`,
    /omit --cluster/,
  ],
  [
    "acl --add --principal User:a --operation Read --topic t",
    /use --allow-principal/,
  ],
  [`acl --add ${ACL} --operation Read --group g\t`, /remove the spaces/],
  [`acl remove ${ACL}`, /add --operation All/],
  [`acl remove ${ACL} --operation Read --force`, /use --yes/],
  ["acl create --allow-principal a,b --topic t", /once for each name/],
  ["acl add --allow-principal Group:a", /WHO or --principal/],
  [`acl add ${ACL} --consumer`, /read --topic TOPIC --group GROUP/],
  ["acl --list --authorizer-properties a=b", /--bootstrap-server/],
  ["topic --list --zookeeper z", /--bootstrap-server/],
  ["consume t --max-mesages 1", /did you mean "--max-messages"/],
  ["consume t -e", /use --until-end/],
  ["consume -t -e", /-t needs a value/],
  ["consume -t t -J", /-o ndjson/],
  ["consume t -f %v%S", /%S in kcat, is %V/],
  ["consume t -f %v%h", /%h\{%k=%v%,\}/],
  ["consume t --property schema.registry.url=r", /--schema-registry URL/],
  ["consume t --formatter a.OffsetsMessageFormatter", /--decode both/],
  ["lag", /kq group list --lag/],
  ["seek", /kq offset seek/],
  ["ensemble", /kq coordinator/],
  ["zookeeper", /kq coordinator .* kq zk/],
  ["kafka-avro-console-consumer.sh", /kq consume --decode value/],
  ["kafka-avro-console-producer", /kq produce --schema FILE/],
  ["-Q -t t:0:1", /-s @TIME -n 1/],
  ["topic describe t --time 1", /-s @TIME -n 1/],
  ["topic add-partitions t -n 1", /the new total/],
  ["topics rename t", /that is kq topic here/],
];

Deno.test("a spelling that collides or differs fails, and the error names the fix", () =>
  withScene(async (scene) => {
    let errors = "";
    for (const [line, fix] of ERRORS) {
      const { exitCode, stderr } = await scene.outcomeOf(line);
      equal(exitCode, 2, line);
      match(stderr, fix);
      errors += stderr;
    }
    deepEqual(CONFLICTS.filter(({ error }) => !errors.includes(error)), []);
  }));
