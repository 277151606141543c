// The permissions of each command.

import type { PermissionRow } from "./needs.ts";

/**
 * The test runs the command. `@t` is a topic with a record, `@g` a group that has read it,
 * `@x` a transactional id and `@u` a user name. The file `/int.avsc` has a schema.
 */
export interface CommandRow extends PermissionRow {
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

const THROTTLE =
  "throttles that kq's controller does not manage need DescribeConfigs and AlterConfigs on the cluster and the topics";

function faultRow(args: CommandRow["args"]): CommandRow {
  return { needs: "Alter Cluster", args, failsWith: /injection is disabled/ };
}

function planFor(replicas: string): string {
  return `{"version":1,"partitions":[{"topic":"@t","partition":0,"replicas":[${replicas}]}]}`;
}

/** Each operation on one resource. */
function on(resource: string, operations: string): string {
  return operations.split(" ").map((each) => `${each} ${resource}`).join(", ");
}

/** The permissions on each cluster of a mirror. Some are needed only if there is lag. */
function mirrorRow(source: string[], target: string[]): CommandRow {
  const atTarget = target.join(", ").replaceAll(
    /(Topic|Group) /g,
    "$1 target:",
  );
  return {
    needs: [...source, atTarget].join(", "),
    hasSpare: true,
    note:
      "between kq clusters; [group settings and other flows](../operate/mirror.md#permissions) need more",
  };
}

/** `null` is a command that sends no request to a broker. command_scenes.ts runs some of the others. */
export const COMMAND_ROWS: Readonly<Record<string, CommandRow | null>> = {
  "acl add": { needs: "Alter Cluster", args: "bob read --topic @t" },
  "acl check": {
    needs: "Describe Cluster",
    args: "bob read --topic @t",
    before: ["acl add bob read --topic @t"],
    note: "super users are known only with DescribeConfigs on the cluster",
  },
  "acl list": { needs: "Describe Cluster" },
  "acl remove": {
    needs: "Alter Cluster",
    args: "bob read --topic @t --yes",
    before: ["acl add bob read --topic @t"],
  },
  "apply": {
    needs: "Create Topic",
    args: "-",
    stdin: "topics: [{ name: @t }]",
    before: ["topic delete @t --yes"],
    note:
      "for a new topic; in general, those of the commands that list or change each section of the file",
  },
  "backup create": {
    needs: "Read Topic, DescribeConfigs Topic",
    args: "--to /@backup --topic @t --new-location",
    note:
      "for the records of one topic; [a whole backup](../operate/backup.md#permissions) needs more",
  },
  "backup list": null,
  "backup prune": null,
  "backup restore": {
    needs: on("Topic", "Create Write Alter AlterConfigs"),
    args: "--from /@backup --topic @t",
    before: [
      "backup create --to /@backup --topic @t --new-location",
      "topic delete @t --yes",
    ],
    note:
      "for the records of one topic; [a whole restore](../operate/backup.md#permissions) needs more",
  },
  "backup verify": null,
  "broker add": {
    needs: "Alter Cluster, AlterConfigs Cluster, Describe Topic",
    args: "2",
    brokerCount: 2,
    before: [
      "topic delete @t --yes",
      "topic create @t --replica-assignment 1,1,1,1,1,1,1,1",
    ],
    shows: "@t",
    note: THROTTLE,
  },
  "broker catch-up": {
    needs: "Describe Cluster",
    args: "1",
    note:
      "also Describe on the topics; --throttle needs AlterConfigs on them and on the cluster",
  },
  "broker demote": {
    needs: "Alter Cluster, Describe Topic",
    args: "2",
    brokerCount: 2,
    before: [
      "topic delete @t --yes",
      "topic create @t --replica-assignment 2:1",
    ],
    shows: "@t",
  },
  "broker drain": {
    needs: "Alter Cluster, AlterConfigs Cluster, Describe Topic *",
    args: "2",
    brokerCount: 2,
    before: ["broker add 2", "topic create @t2 --replica-assignment 2"],
    note: THROTTLE,
  },
  "broker list": {
    needs: "",
    note: "load and disks need Describe on the cluster",
  },
  "broker promote": {
    needs: "Alter Cluster, Describe Topic",
    args: "2",
    brokerCount: 2,
    before: [
      "topic delete @t --yes",
      "topic create @t --replica-assignment 1:2,1:2",
    ],
    shows: "@t",
  },
  "broker reload": { needs: "AlterConfigs Cluster" },
  "broker start": null,
  "certs create": null,
  "certs reissue": null,
  "certs renew": null,
  "certs rotate-ca": null,
  "cluster init": null,
  "client list": { needs: "Describe Cluster" },
  "cluster claim-store": {
    needs: "Alter Cluster",
    args: "--yes",
    failsWith: /remote\.log\.storage\.url/,
  },
  "cluster health": {
    needs: "Describe Topic *",
    logs: "were not checked",
    note: "for the full check, also Describe on the cluster",
  },
  "cluster info": { needs: "" },
  "cluster recover": null,
  "cluster repair": {
    needs: "Describe Cluster",
    note: "AlterConfigs on it to set the mode",
  },
  "cluster restart-order": {
    needs: "Describe Topic *",
    args: "--yes",
    note: "for the full check, also Describe on the cluster",
  },
  "cluster losses": {
    needs: "Describe Cluster",
    note: "Alter on the cluster to acknowledge",
  },
  "cluster start": null,
  "cluster verify": {
    needs: "Read Topic",
    args: "@t",
    brokerCount: 2,
    before: ["topic delete @t --yes", "topic create @t -r 2", "produce @t"],
    note: "Alter on the cluster to repair a replica",
  },
  "compact": {
    needs: "Alter Topic",
    args: "@t",
    before: [
      "topic delete @t --yes",
      "topic create @t --config cleanup.policy=compact",
    ],
  },
  "compact status": {
    needs: "Describe Topic",
    args: "@t",
    before: [
      "topic delete @t --yes",
      "topic create @t --config cleanup.policy=compact",
    ],
  },
  "completion": null,
  "config defaults": null,
  "config get": {
    needs: "DescribeConfigs Topic",
    args: "topic @t",
    note: "on the group or cluster for their settings",
  },
  "config set": {
    needs: "AlterConfigs Topic",
    args: "topic @t retention.ms=-1",
    note: "on the group or cluster for their settings",
  },
  "config unset": {
    needs: "AlterConfigs Topic",
    args: "topic @t cleanup.policy",
    note: "on the group or cluster for their settings",
  },
  "console": {
    needs: "",
    note: "each page needs those of the commands that it runs",
  },
  "consume": {
    needs: "Read Topic",
    args: "@t --until-end",
    note: "also Read on a group that it joins, and on `_schemas` to decode",
  },
  "coordinator backup": null,
  "coordinator grow": null,
  "coordinator restart-order": null,
  "coordinator restore": null,
  "coordinator shrink": null,
  "coordinator start": null,
  "coordinator status": null,
  "coordinator verify": null,
  "doctor": {
    needs:
      "Describe Cluster, DescribeConfigs Cluster, Read Topic *, DescribeConfigs Topic *, Describe Group *",
    note: "it skips the checks that lack one, and exits with 1",
  },
  "election preferred": { needs: "Alter Cluster, Describe Topic", args: "@t" },
  "election unclean": { needs: "Alter Cluster, Describe Topic @t2" },
  "export": {
    needs: "DescribeConfigs Topic, Describe Topic",
    args: "--only topics --allow-partial",
    shows: "@t",
    note:
      "for topics; in general, those of the commands that list each section",
  },
  "fault add": faultRow("--drop"),
  "fault clear": faultRow([]),
  "fault list": faultRow([]),
  "fault move-leader": faultRow("@t:0"),
  "fault pause": faultRow("1"),
  "fault rebalance": {
    ...faultRow("@g"),
    needs: "Alter Cluster, Describe Group",
  },
  "fault restart": faultRow("1"),
  "fault resume": faultRow("1"),
  "fault start": faultRow("1"),
  "fault stop": faultRow("1"),
  "group delete": { needs: "Delete Group", args: "@g --yes" },
  "group describe": {
    needs: "Describe Group, Describe Topic",
    args: "@g",
    shows: "@t",
  },
  "group list": { needs: "Describe Group", shows: "@g" },
  "kraft export": null,
  "kraft remove-voter": {
    needs: "Alter Cluster",
    args: "1",
    failsWith: /KRaft|quorum/,
  },
  "kraft status": {
    needs: "Describe Cluster",
    failsWith: /only kq controllers/,
  },
  "log dirs": { needs: "Describe Cluster" },
  "log dump": null,
  "log purge": { needs: "Delete Topic", args: "@t --yes" },
  "log verify": null,
  "mirror check": mirrorRow([
    on("Topic", "Read DescribeConfigs"),
    "Describe Group",
  ], [
    "Read Topic @t",
    "DescribeConfigs Topic @t",
    "Describe Group @g",
  ]),
  "mirror promote": mirrorRow([
    on("Topic", "Read DescribeConfigs"),
    "Describe Group",
  ], [
    on("Topic @t", "Read Write Alter AlterConfigs"),
    on("Topic kq-mirror.*", "Read Write"),
    "Read Group @g",
  ]),
  "mirror return": mirrorRow([
    on("Topic", "Read Write Alter AlterConfigs Delete"),
    "Read Group",
  ], [
    on("Topic @t", "Read Write Alter AlterConfigs"),
    on("Topic kq-mirror.*", "Read Write"),
    "Read Group @g",
  ]),
  "mirror start": mirrorRow(
    [
      on("Topic", "Read DescribeConfigs"),
      "Describe Group",
    ],
    [
      on(
        "Topic source.checkpoints.internal",
        "Create Read Write DescribeConfigs",
      ),
      on("Topic @t", "Create Read Write Alter AlterConfigs"),
      on("Topic kq-mirror.*", "Create Read Write DescribeConfigs"),
      "Read Group @g",
      "Read Group kq-mirror.*",
    ],
  ),
  "mirror status": mirrorRow([on("Topic", "Read DescribeConfigs")], [
    "Read Topic @t",
    "DescribeConfigs Topic @t",
    "Read Topic kq-mirror.*",
    "Describe Group kq-mirror.*",
  ]),
  "offset copy": {
    needs: "Describe Group, Read Group @g2, Read Topic",
    args: "--from @g --to @g2 --execute",
    shows: "@t",
  },
  "offset delete": {
    needs: "Delete Group, Read Topic",
    args: "@g --topic @t --yes",
  },
  "offset export": {
    needs: "Describe Group, Describe Topic",
    args: "@g",
    shows: "@t",
  },
  "offset import": {
    needs: "Read Group, Read Topic",
    args: "- @g --execute",
    stdin: "@g,@t,0,0\n",
  },
  "offset list": {
    needs: "Describe Group, Describe Topic",
    args: "@g",
    shows: "@t",
  },
  "offset reset": {
    needs: "Read Group, Read Topic",
    args: "@g --topic @t --to-earliest --execute",
  },
  "offset seek": { needs: "Read Group, Read Topic", args: "@g @t 0 --execute" },
  "perf consume": { needs: "Read Topic", args: "@t -n 1" },
  "perf produce": { needs: "Write Topic", args: "@t -n 1" },
  "produce": {
    needs: "Write Topic",
    args: "@t",
    stdin: "x\n",
    note: "in a transaction, also Write on its id",
  },
  "queue redrive": {
    needs: "Read Topic, Read Group @p",
    args: "@t --progress-group @p",
    before: ["topic purge @t --all --yes"],
    note:
      "the topic is the dead-letter topic; also Read and Write on the source topics, Describe on the share groups, and DescribeConfigs on those that --group does not name",
  },
  "queue work": {
    needs: "Read Group, Read Topic",
    note: "DescribeConfigs on the group lets it report discarded records",
  },
  "quota list": { needs: "DescribeConfigs Cluster" },
  "quota set": {
    needs: "AlterConfigs Cluster",
    args: "--user @u produce=1000",
  },
  "quota unset": {
    needs: "AlterConfigs Cluster",
    args: "--user @u produce",
    before: ["quota set --user @u produce=1000"],
  },
  "reassign cancel": { needs: "Alter Cluster", args: "--all", note: THROTTLE },
  "reassign execute": {
    needs: "Alter Cluster, Describe Topic",
    args: "-",
    stdin: planFor("1,2"),
    note: THROTTLE,
    brokerCount: 2,
  },
  "reassign plan": {
    needs: "Describe Cluster, Describe Topic",
    args: "--topics @t -r 2",
    shows: "@t",
    brokerCount: 2,
  },
  "reassign status": {
    needs: "Describe Cluster",
    note: "progress needs Describe on the topics",
  },
  "reassign verify": {
    needs: "Alter Cluster, Describe Topic",
    args: "-",
    stdin: planFor("1"),
  },
  "registry start": {
    needs: on("Topic _schemas", "Create Read Write"),
    note: "for the server's own user",
  },
  "run": null,
  "schema check": {
    needs: "Read Topic _schemas",
    args: "@t-value /int.avsc",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema compat": {
    needs: "Read Topic _schemas, Write Topic _schemas",
    args: "@t-value --set FULL",
    note: "through a registry's REST API, as in the routes below",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema delete": {
    needs: "Read Topic _schemas, Write Topic _schemas",
    args: "@t-value",
    note: "through a registry's REST API, as in the routes below",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema get": {
    needs: "Read Topic _schemas",
    args: "@t-value",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema list": {
    needs: "Read Topic _schemas",
    shows: "@t",
    before: ["schema register @t-value /int.avsc"],
  },
  "schema register": {
    needs: "Read Topic _schemas, Write Topic _schemas",
    args: "@t-key /int.avsc",
    note: "through a registry's REST API, as in the routes below",
    before: ["schema register @t-value /int.avsc"],
  },
  "sql": {
    needs: "Read Topic",
    args: ["select * from `@t`", "--until-end"],
    note: "see the statements below",
  },
  "sql server": {
    needs: [
      "Read Topic",
      "Write Topic @out",
      on("Topic _confluent-ksql-s*", "Create Read Write"),
      "Read Group _confluent-ksql-s*",
    ].join(", "),
    note: "for the server's own user; `s` stands for its service id",
  },
  "sql test": null,
  "streams describe": null,
  "streams reset": {
    needs: "Read Group, Read Topic, Delete Topic @g-*",
    args: "@g --input-topics @t --execute",
    before: ["topic create @g-s-changelog"],
    shows: "@t",
    logs: "deleted @g-s-changelog",
  },
  "streams run": {
    needs: `Read Group, Read Topic, Write Topic @out, ${
      on("Topic @g-*", "Create Read Write")
    }`,
  },
  "streams state": {
    needs: "Read Topic @g-*",
    args: "@g s",
    before: ["topic create @g-s-changelog", "produce @g-s-changelog --key @k"],
    shows: "@k",
  },
  "streams status": {
    needs: "Describe Group",
    args: "@g",
    note: "Describe on the topics for the lag",
  },
  "top": {
    needs: "Describe Topic",
    note: "the brokers' load needs Describe on the cluster",
    args: "--once",
    shows: "@t",
  },
  "topic alter": {
    needs: "AlterConfigs Topic",
    args: "@t --config retention.ms=-1",
    note: "Alter for --partitions",
  },
  "topic create": {
    needs: "Create Topic",
    args: "@t",
    before: ["topic delete @t --yes"],
  },
  "topic delete": { needs: "Delete Topic", args: "@t --yes" },
  "topic describe": {
    needs: "Describe Topic",
    args: "@t",
    note: "settings need DescribeConfigs",
  },
  "topic list": { needs: "Describe Topic", shows: "@t" },
  "topic plan": null,
  "topic producers": {
    needs: "Read Topic",
    args: "@t",
    note: "client ids and addresses need Describe on the cluster",
  },
  "topic purge": {
    needs: "Delete Topic",
    args: "@t --all --yes",
    note: "with --compacted, also AlterConfigs",
  },
  "topic undelete": {
    needs: "Delete Topic, Create Topic",
    args: "@t",
    before: ["topic delete @t --yes"],
    note: "with --as, also Read on the old name and Write on the new one",
  },
  "txn abort": {
    needs: "Alter Cluster, Read Topic",
    note: "without --force, also Describe on all transactional ids",
  },
  "txn describe": {
    needs: "Describe TransactionalId",
    args: "@x",
    before: ["produce @t --transactional-id @x"],
  },
  "txn find-hanging": {
    needs: "Read Topic",
    args: "--topic @t",
    note: "and Describe on all transactional ids",
  },
  "txn list": {
    needs: "Describe TransactionalId",
    shows: "@x",
    before: ["produce @t --transactional-id @x"],
  },
  "user create": { needs: "Alter Cluster", args: "@u" },
  "user delete": {
    needs: "Alter Cluster",
    args: "@u --yes",
    before: ["user create @u"],
  },
  "user list": { needs: "Describe Cluster" },
  "user rotate": {
    needs: "Alter Cluster",
    args: "@u",
    before: ["user create @u"],
  },
  "version": null,
  "wait cluster": {
    needs: "",
    args: "--timeout 2s",
    note: "with --healthy, as kq cluster health",
  },
  "wait coordinator": null,
  "wait group": {
    needs: "Describe Group, Describe Topic",
    args: "@g --lag 0 --timeout 2s",
  },
  "wait topic": { needs: "Describe Topic", args: "@t --timeout 2s" },
  "zk acl": null,
  "zk create": null,
  "zk delete": null,
  "zk get": null,
  "zk ls": null,
  "zk secure": null,
  "zk set": null,
  "zk stat": null,
  "zk tree": null,
  "zk watch": null,
};

/** Where a command's row differs in the console, which offers fewer flags and no files. */
export const CONSOLE_CALL_ROWS: Readonly<Record<string, Partial<CommandRow>>> =
  {
    "queue redrive": { needs: "Read Topic, Read Group kq-redrive", args: "@t" },
    "schema register": { args: "@t-key - --type AVRO", stdin: '"int"' },
  };
