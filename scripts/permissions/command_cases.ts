// How the permission test runs the commands that need more than sample arguments.

/**
 * The test runs the command. `@t` is a topic with a record, `@g` a group that has read it,
 * `@x` a transactional id and `@u` a user name. The file `/int.avsc` has a schema.
 */
export interface PermissionCase {
  /** True if the test's situation does not need every permission. */
  readonly hasSpare?: boolean;
  /** A text that its standard error must have. */
  readonly logs?: string;
  readonly args?: string | readonly string[];
  readonly stdin?: string;
  /** Command lines that a super user runs first. */
  readonly before?: readonly string[];
  /** For a command that leaves out what its user may not see: what it must print. */
  readonly shows?: string;
  readonly brokerCount?: number;
  /** For a feature that the test's cluster lacks: the error that follows the authorization. */
  readonly failsWith?: RegExp;
}

const SAMPLE_ARGUMENTS: Readonly<Record<string, string>> = {
  TOPIC: "@t",
  GROUP: "@g",
  ID: "1",
};

/** The required arguments of a command that has no `args` in its case. */
export function sampleArguments(
  args: readonly { readonly name: string; readonly optional?: boolean }[],
): string[] {
  return args.filter(({ optional }) => !optional).map(({ name }) =>
    SAMPLE_ARGUMENTS[name] ?? name
  );
}

function faultCase(args: PermissionCase["args"]): PermissionCase {
  return { args, failsWith: /injection is disabled/ };
}

function planFor(replicas: string): string {
  return `{"version":1,"partitions":[{"topic":"@t","partition":0,"replicas":[${replicas}]}]}`;
}

/** command_scenes.ts runs the commands that need more than one cluster or process. */
export const COMMAND_CASES: Readonly<Record<string, PermissionCase>> = {
  "acl add": { args: "bob read --topic @t" },
  "acl check": {
    args: "bob read --topic @t",
    before: ["acl add bob read --topic @t"],
  },
  "acl remove": {
    args: "bob read --topic @t --yes",
    before: ["acl add bob read write --topic @t"],
  },
  "apply": {
    args: "-",
    stdin: "topics: [{ name: @t }]",
    before: ["topic delete @t --yes"],
  },
  "backup create": { args: "--to /@backup --topic @t --new-location" },
  "backup restore": {
    args: "--from /@backup --topic @t",
    before: [
      "backup create --to /@backup --topic @t --new-location",
      "topic delete @t --yes",
    ],
  },
  "broker add": {
    args: "2",
    brokerCount: 2,
    before: [
      "topic delete @t --yes",
      "topic create @t --replica-assignment 1,1,1,1,1,1,1,1",
    ],
    shows: "@t",
  },
  "broker catch-up": { args: "1" },
  "broker demote": {
    args: "2",
    brokerCount: 2,
    before: [
      "topic delete @t --yes",
      "topic create @t --replica-assignment 2:1",
    ],
    shows: "@t",
  },
  "broker drain": {
    args: "2",
    brokerCount: 2,
    before: ["broker add 2", "topic create @t2 --replica-assignment 2"],
  },
  "broker promote": {
    args: "2",
    brokerCount: 2,
    before: [
      "topic delete @t --yes",
      "topic create @t --replica-assignment 1:2,1:2",
    ],
    shows: "@t",
  },
  "broker remove": {
    args: "2",
    brokerCount: 2,
    before: ["broker add 2", "topic create @t2 --replica-assignment 2"],
  },
  "broker replace": {
    args: "2 1",
    brokerCount: 2,
    before: ["broker add 2", "topic create @t2 --replica-assignment 2"],
  },
  "cluster claim-store": {
    args: "--yes",
    failsWith: /remote\.log\.storage\.url/,
  },
  "cluster health": { logs: "could not check voters, disks" },
  "cluster restart-order": { args: "--yes" },
  "cluster verify": {
    args: "@t",
    brokerCount: 2,
    before: ["topic delete @t --yes", "topic create @t -r 2", "produce @t"],
  },
  "compact": {
    args: "@t",
    before: [
      "topic delete @t --yes",
      "topic create @t --config cleanup.policy=compact",
    ],
  },
  "compact status": {
    args: "@t",
    before: [
      "topic delete @t --yes",
      "topic create @t --config cleanup.policy=compact",
    ],
  },
  "config get": { args: "topic @t" },
  "config set": { args: "topic @t retention.ms=-1" },
  "config unset": { args: "topic @t cleanup.policy" },
  "consume": { args: "@t --until-end" },
  "election preferred": { args: "@t" },
  "export": { args: "--only topics --allow-partial", shows: "@t" },
  "fault add": faultCase("--drop"),
  "fault clear": faultCase([]),
  "fault list": faultCase([]),
  "fault move-leader": faultCase("@t:0"),
  "fault pause": faultCase("1"),
  "fault rebalance": faultCase("@g"),
  "fault restart": faultCase("1"),
  "fault resume": faultCase("1"),
  "fault start": faultCase("1"),
  "fault stop": faultCase("1"),
  "group delete": { args: "@g --yes" },
  "group describe": { args: "@g", shows: "@t" },
  "group list": { shows: "@g" },
  "kraft remove-voter": { args: "1", failsWith: /KRaft|quorum/ },
  "kraft status": { failsWith: /only kq controllers/ },
  "log purge": { args: "@t --yes" },
  "mirror check": { hasSpare: true },
  "mirror promote": { hasSpare: true },
  "mirror return": { hasSpare: true },
  "mirror start": { hasSpare: true },
  "mirror status": { hasSpare: true },
  "offset copy": { args: "--from @g --to @g2 --execute", shows: "@t" },
  "offset delete": { args: "@g --topic @t --yes" },
  "offset export": { args: "@g", shows: "@t" },
  "offset import": { args: "- @g --execute", stdin: "@g,@t,0,0\n" },
  "offset list": { args: "@g", shows: "@t" },
  "offset reset": { args: "@g --topic @t --to-earliest --execute" },
  "offset seek": { args: "@g @t 0 --execute" },
  "perf consume": { args: "@t -n 1" },
  "perf produce": { args: "@t -n 1" },
  "produce": { args: "@t", stdin: "x\n" },
  "queue redrive": {
    args: "@t --progress-group @p",
    before: ["topic purge @t --all --yes"],
  },
  "quota set": { args: "--user @u produce=1000" },
  "quota unset": {
    args: "--user @u produce",
    before: ["quota set --user @u produce=1000"],
  },
  "reassign cancel": { args: "--all" },
  "reassign execute": { args: "-", stdin: planFor("1,2"), brokerCount: 2 },
  "reassign plan": { args: "--topics @t -r 2", shows: "@t", brokerCount: 2 },
  "reassign verify": { args: "-", stdin: planFor("1") },
  "schema check": {
    args: "@t-value /int.avsc",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema compat": {
    args: "@t-value --set FULL",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema delete": {
    args: "@t-value",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema get": {
    args: "@t-value",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema list": {
    shows: "@t",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema register": {
    args: "@t-key /int.avsc",
    before: ["schema register @t-value /int.avsc"],
  },
  "sql": { args: ["select * from `@t`", "--until-end"] },
  "streams reset": {
    args: "@g --input-topics @t --execute",
    before: ["topic create @g-s-changelog"],
    shows: "@t",
    logs: "deleted @g-s-changelog",
  },
  "streams state": {
    args: "@g s",
    before: ["topic create @g-s-changelog", "produce @g-s-changelog --key @k"],
    shows: "@k",
  },
  "streams status": { args: "@g" },
  "top": {
    args: "--once",
    shows: "@t",
  },
  "topic alter": { args: "@t --config retention.ms=-1" },
  "topic create": { args: "@t", before: ["topic delete @t --yes"] },
  "topic delete": { args: "@t --yes" },
  "topic describe": { args: "@t" },
  "topic copy": { args: "@t @copy" },
  "topic list": { shows: "@t" },
  "topic producers": { args: "@t" },
  "topic erase": { args: "@t --from-offset 0 --yes" },
  "topic purge": { args: "@t --all --yes" },
  "topic undelete": { args: "@t", before: ["topic delete @t --yes"] },
  "txn describe": { args: "@x", before: ["produce @t --transactional-id @x"] },
  "txn find-hanging": { args: "--topic @t" },
  "txn list": { shows: "@x", before: ["produce @t --transactional-id @x"] },
  "user create": { args: "@u" },
  "user delete": { args: "@u --yes", before: ["user create @u"] },
  "user rotate": { args: "@u", before: ["user create @u"] },
  "wait cluster": { args: "--timeout 2s" },
  "wait group": { args: "@g --lag 0 --timeout 2s" },
  "wait topic": { args: "@t --timeout 2s" },
};

/** Where a command's case differs in the console, which offers fewer flags and no files. */
export const CONSOLE_CASES: Readonly<
  Record<string, PermissionCase & { readonly needs?: string }>
> = {
  "queue redrive": { needs: "Read Topic, Read Group kq-redrive", args: "@t" },
  "schema register": { args: "@t-key - --type AVRO", stdin: '"int"' },
};
