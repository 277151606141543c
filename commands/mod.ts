// The table of commands: what `kq help` lists, and each command's module. A command
// is imported only when it runs, and no command imports another.

import type { CommandTable } from "../core/tools/cli/command.ts";

export const commands: CommandTable = [
  {
    name: "broker start",
    summary: "Start a broker, standalone or in a cluster",
    load: () => import("./broker/start.ts"),
  },
  {
    name: "broker list",
    summary: "List brokers with their load, disks and certificates",
    load: () => import("./broker/list.ts"),
  },
  {
    name: "broker history",
    summary: "Show the brokers' traffic in the last 24 hours",
    load: () => import("./broker/history.ts"),
  },
  {
    name: "broker reload",
    summary: "Reload the brokers' TLS certificates now",
    load: () => import("./broker/reload.ts"),
  },
  {
    name: "broker drain",
    summary: "Reassign all replicas off a broker or one of its disks",
    load: () => import("./broker/drain.ts"),
  },
  {
    name: "broker add",
    summary: "Reassign a share of the replicas to a new broker",
    load: () => import("./broker/add.ts"),
  },
  {
    name: "broker remove",
    summary: "Decommission a running or dead node",
    load: () => import("./broker/remove.ts"),
  },
  {
    name: "broker replace",
    summary: "Replace a running or dead node with a new one",
    load: () => import("./broker/replace.ts"),
  },
  {
    name: "broker demote",
    summary: "Move leadership off a broker, without moving data",
    load: () => import("./broker/demote.ts"),
  },
  {
    name: "broker promote",
    summary: "Give a broker its share of the leaderships",
    load: () => import("./broker/promote.ts"),
  },
  {
    name: "broker catch-up",
    summary: "Watch and throttle a broker until it is in sync",
    load: () => import("./broker/catch_up.ts"),
  },
  {
    name: "kraft status",
    summary: "Compare the voters' metadata, and show the quorum's leader",
    load: () => import("./kraft/status.ts"),
  },
  {
    name: "kraft remove-voter",
    summary: "Remove a controller from the quorum",
    load: () => import("./kraft/remove_voter.ts"),
  },
  {
    name: "kraft export",
    summary: "Prepare a stopped node's data for Apache Kafka",
    load: () => import("./kraft/export.ts"),
  },
  {
    name: "coordinator start",
    summary: "Start a coordinator, standalone or in an ensemble",
    load: () => import("./coordinator/start.ts"),
  },
  {
    name: "coordinator status",
    summary: "Show the ensemble's servers and whether it has a quorum",
    load: () => import("./coordinator/status.ts"),
  },
  {
    name: "coordinator backup",
    summary: "Back up a running coordinator's state",
    load: () => import("./coordinator/backup.ts"),
  },
  {
    name: "coordinator restore",
    summary: "Restore a backup into a coordinator's data directory",
    load: () => import("./coordinator/restore.ts"),
  },
  {
    name: "coordinator verify",
    summary: "Check a coordinator's snapshots, logs and epochs on disk",
    load: () => import("./coordinator/verify.ts"),
  },
  {
    name: "coordinator grow",
    summary: "Plan or execute adding servers to an ensemble",
    load: () => import("./coordinator/grow.ts"),
  },
  {
    name: "coordinator shrink",
    summary: "Plan or execute removing servers from an ensemble",
    load: () => import("./coordinator/shrink.ts"),
  },
  {
    name: "coordinator restart-order",
    summary: "Plan a rolling restart, the leader last",
    load: () => import("./coordinator/restart_order.ts"),
  },
  {
    name: "certs create",
    summary: "Create a CA and TLS certificates",
    load: () => import("./certs/create.ts"),
  },
  {
    name: "certs renew",
    summary: "Renew the certificates of a cluster's nodes",
    load: () => import("./certs/renew.ts"),
  },
  {
    name: "certs rotate-ca",
    summary: "Replace a cluster's CA",
    load: () => import("./certs/rotate_ca.ts"),
  },
  {
    name: "certs reissue",
    summary: "Reissue a version 1 or SHA-1 certificate",
    load: () => import("./certs/reissue.ts"),
  },
  {
    name: "schema list",
    summary: "List subjects, or the versions of a subject",
    load: () => import("./schema/list.ts"),
  },
  {
    name: "schema get",
    summary: "Print a schema",
    load: () => import("./schema/get.ts"),
  },
  {
    name: "schema register",
    summary: "Register a schema as a subject's next version",
    load: () => import("./schema/register.ts"),
  },
  {
    name: "schema check",
    summary: "Check whether a schema is compatible with a subject",
    load: () => import("./schema/check.ts"),
  },
  {
    name: "schema delete",
    summary: "Delete a subject or a version",
    load: () => import("./schema/delete.ts"),
  },
  {
    name: "schema compat",
    summary: "Show or set a compatibility level",
    load: () => import("./schema/compat.ts"),
  },
  {
    name: "registry start",
    summary: "Serve a schema registry",
    load: () => import("./registry/start.ts"),
  },
  {
    name: "rest start",
    summary: "Serve a REST API that produces and consumes over HTTP",
    load: () => import("./rest/start.ts"),
  },
  {
    name: "sql",
    summary: "Query topics and files with SQL",
    load: () => import("./sql/sql.ts"),
  },
  {
    name: "sql server",
    summary: "Serve the ksqlDB REST API and run persistent queries",
    load: () => import("./sql/server.ts"),
  },
  {
    name: "sql test",
    summary: "Run SQL query tests without a broker",
    load: () => import("./sql/cases.ts"),
  },
  {
    name: "topic create",
    summary: "Create topics",
    load: () => import("./topic/create.ts"),
  },
  {
    name: "topic list",
    summary: "List topics",
    load: () => import("./topic/list.ts"),
  },
  {
    name: "topic describe",
    summary: "Show partitions, replicas and configuration of topics",
    load: () => import("./topic/describe.ts"),
  },
  {
    name: "topic producers",
    summary: "Show who produces to a topic",
    load: () => import("./topic/producers.ts"),
  },
  {
    name: "topic alter",
    summary: "Change a topic's config, partition count or replication factor",
    load: () => import("./topic/alter.ts"),
  },
  {
    name: "topic plan",
    summary: "Estimate how many partitions a topic needs, and their cost",
    load: () => import("./topic/plan.ts"),
  },
  {
    name: "topic delete",
    summary: "Delete topics",
    load: () => import("./topic/delete.ts"),
  },
  {
    name: "topic undelete",
    summary: "Restore a deleted topic from the trash",
    load: () => import("./topic/undelete.ts"),
  },
  {
    name: "topic copy",
    summary: "Copy records to another topic, also in another cluster",
    load: () => import("./topic/copy.ts"),
  },
  {
    name: "topic purge",
    summary: "Delete the records before an offset or a time",
    load: () => import("./topic/purge.ts"),
  },
  {
    name: "topic erase",
    summary: "Erase matching records from the disks of all replicas",
    load: () => import("./topic/erase.ts"),
  },
  {
    name: "produce",
    summary: "Produce records from standard input or files",
    load: () => import("./produce/produce.ts"),
  },
  {
    name: "consume",
    summary: "Consume records from topics and print them",
    load: () => import("./consume/consume.ts"),
  },
  {
    name: "group list",
    summary: "List consumer groups",
    load: () => import("./group/list.ts"),
  },
  {
    name: "group describe",
    summary: "Show members, offsets and lag of consumer groups",
    load: () => import("./group/describe.ts"),
  },
  {
    name: "group delete",
    summary: "Delete consumer groups and their offsets",
    load: () => import("./group/delete.ts"),
  },
  {
    name: "offset list",
    summary: "List the committed offsets of consumer groups",
    load: () => import("./offset/list.ts"),
  },
  {
    name: "offset reset",
    summary: "Reset the offsets of consumer groups",
    load: () => import("./offset/reset.ts"),
  },
  {
    name: "offset seek",
    summary: "Set a group's offset in specific partitions",
    load: () => import("./offset/seek.ts"),
  },
  {
    name: "offset copy",
    summary: "Copy committed offsets from one group to another",
    load: () => import("./offset/copy.ts"),
  },
  {
    name: "offset delete",
    summary: "Delete a group's committed offsets for topics",
    load: () => import("./offset/delete.ts"),
  },
  {
    name: "offset export",
    summary: "Export the offsets of consumer groups as CSV",
    load: () => import("./offset/export.ts"),
  },
  {
    name: "offset import",
    summary: "Import the offsets of consumer groups from CSV",
    load: () => import("./offset/import.ts"),
  },
  {
    name: "txn list",
    summary: "List transactional ids and their state",
    load: () => import("./txn/list.ts"),
  },
  {
    name: "txn describe",
    summary: "Show producer, age and partitions of transactions",
    load: () => import("./txn/describe.ts"),
  },
  {
    name: "txn find-hanging",
    summary: "Find hanging transactions",
    load: () => import("./txn/find_hanging.ts"),
  },
  {
    name: "txn abort",
    summary: "Abort a hanging transaction in one partition",
    load: () => import("./txn/abort.ts"),
  },
  {
    name: "queue work",
    summary: "Run a command for each record, as a member of a share group",
    load: () => import("./queue/work.ts"),
  },
  {
    name: "queue redrive",
    summary: "Send dead letters back to their topic",
    load: () => import("./queue/redrive.ts"),
  },
  {
    name: "wait group",
    summary: "Wait until a group has caught up, is empty or is stable",
    load: () => import("./wait/group.ts"),
  },
  {
    name: "wait topic",
    summary: "Wait until topics are available or deleted",
    load: () => import("./wait/topic.ts"),
  },
  {
    name: "wait cluster",
    summary: "Wait until the cluster is up or healthy",
    load: () => import("./wait/cluster.ts"),
  },
  {
    name: "wait coordinator",
    summary: "Wait until an ensemble's servers are in the quorum",
    load: () => import("./wait/coordinator.ts"),
  },
  {
    name: "user create",
    summary: "Create a SCRAM user and its password",
    load: () => import("./user/create.ts"),
  },
  {
    name: "user rotate",
    summary: "Rotate a SCRAM user's password",
    load: () => import("./user/rotate.ts"),
  },
  {
    name: "user list",
    summary: "List SCRAM users",
    load: () => import("./user/list.ts"),
  },
  {
    name: "user delete",
    summary: "Delete SCRAM users",
    load: () => import("./user/delete.ts"),
  },
  {
    name: "config get",
    summary: "Show the configuration of topics and brokers",
    load: () => import("./config/get.ts"),
  },
  {
    name: "config set",
    summary: "Change settings of a topic or broker",
    load: () => import("./config/set.ts"),
  },
  {
    name: "config unset",
    summary: "Reset settings to their defaults",
    load: () => import("./config/unset.ts"),
  },
  {
    name: "config defaults",
    summary: "List every setting with its type, default and description",
    load: () => import("./config/defaults.ts"),
  },
  {
    name: "compact",
    summary: "Compact topics now",
    load: () => import("./compact/compact.ts"),
  },
  {
    name: "compact status",
    summary: "Show the dirty ratio and last compaction of partitions",
    load: () => import("./compact/status.ts"),
  },
  {
    name: "log dump",
    summary: "Print segment, index and checkpoint files",
    load: () => import("./log/dump.ts"),
  },
  {
    name: "log purge",
    summary: "Delete the logs of a topic that brokers have set aside",
    load: () => import("./log/purge.ts"),
  },
  {
    name: "log verify",
    summary: "Check segments and indexes of partitions on disk",
    load: () => import("./log/verify.ts"),
  },
  {
    name: "log dirs",
    summary: "Show partition sizes by broker and log directory",
    load: () => import("./log/dirs.ts"),
  },
  {
    name: "cluster init",
    summary: "Write the files of a secured production cluster",
    load: () => import("./cluster/init.ts"),
  },
  {
    name: "cluster start",
    summary: "Start a whole cluster on this machine",
    load: () => import("./cluster/start.ts"),
  },
  {
    name: "cluster info",
    summary: "Show a cluster's brokers and supported APIs",
    load: () => import("./cluster/info.ts"),
  },
  {
    name: "doctor",
    summary: "Diagnose problems in a cluster or a configuration file",
    load: () => import("./doctor/doctor.ts"),
  },
  {
    name: "top",
    summary: "Watch throughput and lag of brokers, topics and groups",
    load: () => import("./top/top.ts"),
  },
  {
    name: "cluster health",
    summary: "Check the controller, partition leaders and ISRs",
    load: () => import("./cluster/health.ts"),
  },
  {
    name: "cluster restart-order",
    summary: "Plan a rolling restart, the controller last",
    load: () => import("./cluster/restart_order.ts"),
  },
  {
    name: "cluster verify",
    summary: "Compare the replicas, and rebuild corrupt ones",
    load: () => import("./cluster/verify.ts"),
  },
  {
    name: "cluster events",
    summary: "Show what happened recently, and why",
    load: () => import("./cluster/events.ts"),
  },
  {
    name: "cluster losses",
    summary: "List or acknowledge recorded data losses",
    load: () => import("./cluster/losses.ts"),
  },
  {
    name: "cluster repair",
    summary: "Show, start or pause the cluster's self-repair",
    load: () => import("./cluster/repair.ts"),
  },
  {
    name: "cluster recover",
    summary: "Rebuild lost coordinator metadata from the brokers",
    load: () => import("./cluster/recover.ts"),
  },
  {
    name: "cluster claim-store",
    summary: "Make the tiered storage location this cluster's own",
    load: () => import("./cluster/claim_store.ts"),
  },
  {
    name: "reassign plan",
    summary: "Plan a balanced reassignment with the fewest replica moves",
    load: () => import("./reassign/plan.ts"),
  },
  {
    name: "reassign execute",
    summary: "Execute a partition reassignment plan",
    load: () => import("./reassign/execute.ts"),
  },
  {
    name: "reassign status",
    summary: "Show the progress of partition reassignments",
    load: () => import("./reassign/status.ts"),
  },
  {
    name: "reassign verify",
    summary: "Check whether a reassignment plan has completed",
    load: () => import("./reassign/verify.ts"),
  },
  {
    name: "reassign cancel",
    summary: "Cancel partition reassignments",
    load: () => import("./reassign/cancel.ts"),
  },
  {
    name: "election preferred",
    summary: "Run a preferred leader election",
    load: () => import("./election/preferred.ts"),
  },
  {
    name: "election unclean",
    summary: "Run an unclean leader election (may lose records)",
    load: () => import("./election/unclean.ts"),
  },
  {
    name: "acl add",
    summary: "Add ACLs that allow or deny an operation",
    load: () => import("./acl/add.ts"),
  },
  {
    name: "acl list",
    summary: "List ACLs",
    load: () => import("./acl/list.ts"),
  },
  {
    name: "acl check",
    summary: "Check whether a user is authorized for an operation, and why",
    load: () => import("./acl/check.ts"),
  },
  {
    name: "acl remove",
    summary: "Remove ACLs",
    load: () => import("./acl/remove.ts"),
  },
  {
    name: "quota set",
    summary: "Set client quotas",
    load: () => import("./quota/set.ts"),
  },
  {
    name: "quota list",
    summary: "List client quotas",
    load: () => import("./quota/list.ts"),
  },
  {
    name: "quota unset",
    summary: "Remove client quotas",
    load: () => import("./quota/unset.ts"),
  },
  {
    name: "zk ls",
    summary: "List the children of a znode",
    load: () => import("./zk/ls.ts"),
  },
  {
    name: "zk tree",
    summary: "Show a znode and its descendants",
    load: () => import("./zk/tree.ts"),
  },
  {
    name: "zk get",
    summary: "Print a znode's data",
    load: () => import("./zk/get.ts"),
  },
  {
    name: "zk set",
    summary: "Set a znode's data",
    load: () => import("./zk/set.ts"),
  },
  {
    name: "zk create",
    summary: "Create a znode",
    load: () => import("./zk/create.ts"),
  },
  {
    name: "zk delete",
    summary: "Delete znodes",
    load: () => import("./zk/delete.ts"),
  },
  {
    name: "zk watch",
    summary: "Watch znodes and print their changes",
    load: () => import("./zk/watch.ts"),
  },
  {
    name: "zk stat",
    summary: "Show a znode's metadata (stat)",
    load: () => import("./zk/stat.ts"),
  },
  {
    name: "zk acl",
    summary: "Show or replace a znode's ACL",
    load: () => import("./zk/acl.ts"),
  },
  {
    name: "zk secure",
    summary: "Restrict a cluster's existing znodes to its brokers",
    load: () => import("./zk/secure.ts"),
  },
  {
    name: "backup create",
    summary: "Back up a cluster to a directory or S3",
    load: () => import("./backup/create.ts"),
  },
  {
    name: "backup list",
    summary: "List backups, or the topics of one",
    load: () => import("./backup/list.ts"),
  },
  {
    name: "backup verify",
    summary: "Check that backups are complete and unaltered",
    load: () => import("./backup/verify.ts"),
  },
  {
    name: "backup prune",
    summary: "Delete old backups and their data",
    load: () => import("./backup/prune.ts"),
  },
  {
    name: "backup restore",
    summary: "Restore topics, group offsets and ACLs from a backup",
    load: () => import("./backup/restore.ts"),
  },
  {
    name: "mirror start",
    summary: "Mirror topics and group offsets to another cluster",
    load: () => import("./mirror/start.ts"),
  },
  {
    name: "mirror status",
    summary: "Show the lag of mirror topics",
    load: () => import("./mirror/status.ts"),
  },
  {
    name: "mirror check",
    summary: "Compare mirror topics with their source, record by record",
    load: () => import("./mirror/check.ts"),
  },
  {
    name: "mirror promote",
    summary: "Fail over to the mirror topics",
    load: () => import("./mirror/promote.ts"),
  },
  {
    name: "mirror return",
    summary: "Fail back to the source cluster after a failover",
    load: () => import("./mirror/return.ts"),
  },
  {
    name: "capture",
    summary: "Copy PostgreSQL tables into topics, and follow their changes",
    load: () => import("./capture/capture.ts"),
  },
  {
    name: "capture status",
    summary: "Show a capture's lag, and the WAL that its slot retains",
    load: () => import("./capture/status.ts"),
  },
  {
    name: "capture remove",
    summary: "Drop a capture's replication slot and publication",
    load: () => import("./capture/remove.ts"),
  },
  {
    name: "streams run",
    summary: "Run a stream application in one or more processes",
    load: () => import("./streams/run.ts"),
  },
  {
    name: "streams describe",
    summary: "Show the topology of a stream application",
    load: () => import("./streams/describe.ts"),
  },
  {
    name: "streams status",
    summary: "Show an application's tasks, standby replicas and lag",
    load: () => import("./streams/status.ts"),
  },
  {
    name: "streams state",
    summary: "Show the contents of an application's state store",
    load: () => import("./streams/state.ts"),
  },
  {
    name: "streams reset",
    summary: "Reset an application to reprocess its input",
    load: () => import("./streams/reset.ts"),
  },
  {
    name: "perf produce",
    summary: "Measure producer throughput and latency",
    load: () => import("./perf/produce.ts"),
  },
  {
    name: "perf consume",
    summary: "Measure consumer throughput",
    load: () => import("./perf/consume.ts"),
  },
  {
    name: "completion",
    summary: "Print a shell completion script",
    load: () => import("./completion/completion.ts"),
  },
  {
    name: "run",
    summary: "Run a command against a throwaway cluster",
    load: () => import("./run/run.ts"),
  },
  {
    name: "apply",
    summary: "Apply topics, groups, users, ACLs and quotas from a file",
    load: () => import("./apply/apply.ts"),
  },
  {
    name: "export",
    summary: "Print topics, groups, users, ACLs and quotas for kq apply",
    load: () => import("./export/export.ts"),
  },
  {
    name: "console",
    summary: "Serve the web console for any Kafka cluster",
    load: () => import("./console/console.ts"),
  },
  {
    name: "client list",
    summary: "List connected clients with their rates",
    load: () => import("./client/list.ts"),
  },
  {
    name: "fault add",
    summary: "Make requests fail, hang or lose their connection",
    load: () => import("./fault/add.ts"),
  },
  {
    name: "fault list",
    summary: "List the fault rules and their hits",
    load: () => import("./fault/list.ts"),
  },
  {
    name: "fault clear",
    summary: "Remove fault rules",
    load: () => import("./fault/clear.ts"),
  },
  {
    name: "fault stop",
    summary: "Stop a broker of a test cluster",
    load: () => import("./fault/stop.ts"),
  },
  {
    name: "fault start",
    summary: "Start a broker of a test cluster",
    load: () => import("./fault/start.ts"),
  },
  {
    name: "fault restart",
    summary: "Restart a broker of a test cluster",
    load: () => import("./fault/restart.ts"),
  },
  {
    name: "fault pause",
    summary: "Pause a broker of a test cluster",
    load: () => import("./fault/pause.ts"),
  },
  {
    name: "fault resume",
    summary: "Resume a broker of a test cluster",
    load: () => import("./fault/resume.ts"),
  },
  {
    name: "fault move-leader",
    summary: "Move the leadership of a partition",
    load: () => import("./fault/move_leader.ts"),
  },
  {
    name: "fault rebalance",
    summary: "Force a consumer group to rebalance",
    load: () => import("./fault/rebalance.ts"),
  },
  {
    name: "version",
    summary: "Show the version and build information",
    load: () => import("./version/version.ts"),
  },
];
