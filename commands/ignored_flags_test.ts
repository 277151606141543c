// kq's own commands. kafka_scripts/flags_test.ts covers Kafka's scripts.

import { deepEqual } from "node:assert/strict";
import { startZnodeServer } from "../core/testing/fakes/znode_server.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";

const FAULT = "fault add --client-id other --drop --seed 7";
const REDRIVE = "queue redrive t --to u --progress-group p";
const RESET = "offset reset g --from-file /g.csv";
const ACL = "world:anyone:cdra";
const EXPORT = "kraft export /node.properties --release-version 4.0 --dry-run";
const RESTORE = "coordinator restore /backup /restored --replace";

Deno.test("a command succeeds with a flag that has no effect, and names only that flag", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t u");
    await startZnodeServer(cluster.terminal.host, {
      name: "user",
      port: 2181,
      directory: "/zk",
      tickMs: 2000,
    });
    await cluster.kq("zk create /saved --zookeeper user:2181");
    await cluster.kq("coordinator backup /zk /backup");
    cluster.writeFile("/g.csv", "t,0,0\n");
    cluster.writeFile(
      "/node.properties",
      [
        "process.roles=controller",
        "node.id=1",
        "controller.quorum.voters=1@n1:9093",
        "controller.listener.names=CONTROLLER",
        "listeners=CONTROLLER://n1:9093",
      ].join("\n"),
    );
    for (
      const [line, ...ignored] of [
        [FAULT, "--seed"],
        [`${FAULT} --probability 0.5`],
        [REDRIVE],
        [`${REDRIVE} --untracked`, "--progress-group"],
        ["produce t --schema-registry http://b1:8081", "--schema-registry"],
        [RESET],
        [`${RESET} --regex --all-groups`, "--regex", "--all-groups"],
        ["user list --zk-tls-config-file /tls", "--zk-tls-config-file"],
        // The terminal adds --command-config.
        [
          "user list --zookeeper zk:2181 -X client.id=a",
          "--command-config",
          "-X",
        ],
        [`zk create /a/b --parents --acl ${ACL}`, "--acl"],
        [`zk create /a/c --parents --acl ${ACL}`],
        ["zk acl /a --version 0", "--version"],
        [`zk acl /a --version 0 --set ${ACL}`],
        [EXPORT],
        [`${EXPORT} --snapshot /snapshot`, "--release-version"],
        [`${RESTORE} --id 1`],
        [`${RESTORE} --id 2`, "--id"],
      ]
    ) {
      const { exitCode, stderr } = await cluster.attempt(line, {
        stdin: "v\n",
      });
      deepEqual([exitCode, stderr.match(/\S+(?= has no effect)/g) ?? []], [
        0,
        ignored,
      ], `${line}: ${stderr}`);
    }
  }));
