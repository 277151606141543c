// kq cluster recover

import {
  brokerConfigFlags,
  namedBrokerConfig,
} from "../../core/tools/servers/broker_config.ts";
import { readParticipant } from "../../core/broker/lifecycle/join_coordinator.ts";
import { KraftNode } from "../../core/broker/kraft/node.ts";
import { kraftSettings } from "../../core/platform/config/broker/kraft_settings.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
  coordinatorLogin,
  javaLogins,
} from "../../core/tools/cli/jaas_file.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { brokerZnodes } from "../../core/client/zookeeper/broker_znodes.ts";
import { describeChanges } from "../../core/replication/controller/metadata_recovery/changes.ts";
import { readCoordinatorState } from "../../core/replication/controller/metadata_recovery/history.ts";
import {
  beginRecovery,
  planMerge,
} from "../../core/replication/controller/metadata_recovery/metadata_recovery.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";

export default command({
  details: `
    Rebuilds the metadata of an empty or outdated coordinator from the brokers. Run it once, on the
    machine of any broker, with that broker's configuration. It shows what this broker would restore
    and begins the recovery. Running brokers then restart by themselves; start the others. Each adds
    its copy of the metadata and its logs.`,
  args: [{
    name: "FILE",
    doc: "The broker's server.properties",
    optional: true,
  }],
  flags: {
    ...brokerConfigFlags,
    "wait-for": {
      kind: "text",
      value: "IDS",
      doc:
        "Ids of all brokers, by comma; needed only if no broker has a copy of the metadata",
    },
    "dry-run": { kind: "switch", doc: "Show what would be restored" },
    yes: { kind: "switch", short: "y", doc: "Do not ask" },
    ...outputFlags,
  },
  permissions: null,
  noUndo: "it replaces the metadata; kq coordinator backup saves that first",
  examples: [
    "kq cluster recover server.properties --dry-run",
    "kq cluster recover server.properties --yes",
  ],
  run: async (context, { flags, args }) => {
    const { host, note } = context;
    const ids = flags["wait-for"];
    if (ids !== undefined && !/^\d{1,9}(,\d{1,9})*$/.test(ids)) {
      throw new UsageError("--wait-for: expected broker ids, such as 1,2,3");
    }
    const { config, texts } = namedBrokerConfig(context, args[0], flags);
    const settings = kraftSettings(config);
    if (settings === null && !config["zookeeper.connect"]) {
      throw new UsageError(
        "zookeeper.connect is not set; a broker with an embedded coordinator recovers its metadata when it starts",
      );
    }
    const broker = readParticipant(host, config, note);
    if (broker === null) {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        "log.dirs holds no data of a broker (no meta.properties with a cluster id); run this on a broker that still has its data",
      );
    }
    const jaas = javaLogins(context);
    const znodes = settings === null
      ? await brokerZnodes(host, config, note, coordinatorLogin(jaas))
      : await KraftNode.connectAsTool({
        host,
        config,
        texts,
        settings,
        jaas,
        logger: note,
        signal: context.interrupted,
      });
    try {
      const { clusterId } = await readCoordinatorState(znodes, broker.brokerId);
      if (clusterId !== null && clusterId !== broker.clusterId) {
        throw new ExitError(
          ExitCode.REFUSED,
          `the coordinator holds cluster ${clusterId}, not ${broker.clusterId}; set zookeeper.connect to an empty coordinator or an unused path. A broker with an empty disk creates a new cluster if it starts first: see docs/operate/disaster-recovery.md`,
        );
      }
      const { before, after } = await planMerge(znodes, broker);
      await printRows(context.out, flags.output, {
        columns: ["action", "kind", "name", "detail"].map((field) => ({
          field,
        })),
        nameField: "name",
        rows: describeChanges(before, after),
      });
      if (broker.copy === null) {
        note(
          `broker ${broker.brokerId} has no copy of the metadata: unless another broker has one, missing topics get unlimited retention, and missing ACLs and users are not restored`,
        );
      }
      if (flags["dry-run"]) return;
      const question = "Recover the metadata? All running brokers restart.";
      await requireConfirmation(context, flags.yes, question);
      const named = ids?.split(",").map(Number);
      await beginRecovery(
        { host, znodes, logger: note },
        broker.clusterId,
        named,
      );
      note("the recovery has begun: start all brokers that are not running");
    } finally {
      await znodes.close();
    }
  },
});
