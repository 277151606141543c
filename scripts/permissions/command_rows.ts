// The permissions of each command.

import type { PermissionRow } from "./needs.ts";

/**
 * The test runs the command. `@t` is a topic with a record, `@g` a group that has read it,
 * `@x` a transactional id and `@u` a user name. The file `/int.avsc` has a schema.
 */
export interface CommandRow extends PermissionRow {
  readonly args?: string | readonly string[];
  readonly stdin?: string;
  /** Command lines that a super user runs first. */
  readonly before?: readonly string[];
  /** For a command that leaves out what its user may not see: what it must print. */
  readonly shows?: string;
}

/**
 * `null` is a command that sends no request to a broker. A text is only documented, for a
 * command that needs other processes, files or a second cluster.
 */
export const COMMAND_ROWS: Readonly<
  Record<string, CommandRow | string | null>
> = {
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
  "apply": "those of the commands that list or change each section of the file",
  "backup create": "see [backups](../backup.md#permissions)",
  "backup list": null,
  "backup prune": null,
  "backup restore": "see [backups](../backup.md#permissions)",
  "backup verify": null,
  "broker add": "Alter on the cluster, and Describe on the topics",
  "broker drain": "Alter on the cluster, and Describe on the topic `*`",
  "broker list": {
    needs: "",
    note: "load and disks need Describe on the cluster",
  },
  "broker reload": "AlterConfigs on the cluster",
  "broker start": null,
  "certs create": null,
  "certs reissue": null,
  "client list": { needs: "Describe Cluster" },
  "cluster claim-store": "Alter on the cluster",
  "cluster health":
    "Describe on the topic `*`; for the full check, also Describe on the cluster",
  "cluster info": { needs: "" },
  "cluster recover": null,
  "cluster repair":
    "Describe and DescribeConfigs on the cluster; AlterConfigs on it to set the mode",
  "cluster restart-order": "Describe on the cluster and on the topics",
  "cluster start": null,
  "cluster verify":
    "Read on the topics; Alter on the cluster to repair a replica",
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
  "console": "those of the commands that its pages run",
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
  "doctor":
    "Describe and DescribeConfigs on the cluster, topics and groups; it skips the checks that it lacks permissions for",
  "election preferred": { needs: "Alter Cluster, Describe Topic", args: "@t" },
  "election unclean": "Alter on the cluster, and Describe on the topics",
  "export":
    "those of the commands that list or change each section of the file",
  "fault add": "Alter on the cluster",
  "fault clear": "Alter on the cluster",
  "fault list": "Alter on the cluster",
  "fault move-leader": "Alter on the cluster",
  "fault pause": "Alter on the cluster",
  "fault rebalance": "Alter on the cluster",
  "fault restart": "Alter on the cluster",
  "fault resume": "Alter on the cluster",
  "fault start": "Alter on the cluster",
  "fault stop": "Alter on the cluster",
  "group delete": { needs: "Delete Group", args: "@g --yes" },
  "group describe": {
    needs: "Describe Group, Describe Topic",
    args: "@g",
    shows: "@t",
  },
  "group list": { needs: "Describe Group", shows: "@g" },
  "kraft export": null,
  "kraft remove-voter": "Alter on the cluster",
  "kraft status": "Describe on the cluster",
  "log dirs": { needs: "Describe Cluster" },
  "log dump": null,
  "log verify": null,
  "mirror check": "see [mirroring](../mirror.md)",
  "mirror promote": "see [mirroring](../mirror.md)",
  "mirror return": "see [mirroring](../mirror.md)",
  "mirror start": "see [mirroring](../mirror.md)",
  "mirror status": "see [mirroring](../mirror.md)",
  "offset copy":
    "Describe on the source group; Read on the target group and on the topics",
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
    args: "- --execute",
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
  "queue redrive":
    "Read on the dead-letter topic and on the group that records its progress; Read and Write on the source topics; Describe on the share groups, and DescribeConfigs on those that --group does not name",
  "queue work": "Read and DescribeConfigs on the group, and Read on the topic",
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
  "reassign cancel": "Alter on the cluster, and Describe on the topics",
  "reassign execute": "Alter on the cluster, and Describe on the topics",
  "reassign plan": "Describe on the cluster and on the topics",
  "reassign status": { needs: "Describe Cluster" },
  "reassign verify": "Alter on the cluster, and Describe on the topics",
  "registry start": "Create, Read and Write on `_schemas`",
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
  "sql server": "see [SQL](../sql.md)",
  "sql test": null,
  "streams describe": null,
  "streams reset":
    "Read on the group and the input topics, Write on the output topics, and all permissions on the application's internal topics",
  "streams run":
    "Read on the group and the input topics, Write on the output topics, and all permissions on the application's internal topics",
  "streams state":
    "Read on the group and the input topics, Write on the output topics, and all permissions on the application's internal topics",
  "streams status":
    "Read on the group and the input topics, Write on the output topics, and all permissions on the application's internal topics",
  "top": "Describe on the cluster and on the topics",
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
    args: "@t --allow-partial",
    note:
      "settings need DescribeConfigs; without it, exit code 0 needs `--allow-partial`",
  },
  "topic list": { needs: "Describe Topic", shows: "@t" },
  "topic plan": null,
  "topic purge": { needs: "Delete Topic", args: "@t --all --yes" },
  "topic undelete": {
    needs: "Delete Topic, Create Topic",
    args: "@t",
    before: ["topic delete @t --yes"],
    note: "with --as, also Read on the old name and Write on the new one",
  },
  "txn abort": "Alter on the cluster, and Read on the topic",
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
