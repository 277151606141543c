// kafka-cluster.sh

import { command } from "../../core/tools/cli/command.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from "../../core/platform/wire/kafka/messages/unregister_broker.ts";
import { expectSuccess, nodeFlags, withNodes } from "./_controllers.ts";
import { on, required, table, whole } from "./_script.ts";
import { actionOfWord, keysOf } from "./_actions.ts";

const UNREGISTER = exchange(unregisterBrokerRequest, unregisterBrokerResponse);
const CONNECTION = keysOf(nodeFlags);

const ACTION_FLAGS = {
  "cluster-id": { uses: CONNECTION },
  "list-endpoints": { uses: [...CONNECTION, "include-fenced-brokers"] },
  "unregister": { uses: [...CONNECTION, "id"] },
} as const;

export default command({
  args: [{ name: "ACTION", doc: keysOf(ACTION_FLAGS).join(", ") }],
  flags: {
    "id": { ...whole("With unregister: the broker"), short: "i" },
    "include-fenced-brokers": on(
      "With list-endpoints: also brokers that are offline",
    ),
    "bootstrap-server": { ...nodeFlags["bootstrap-server"], short: "b" },
    "bootstrap-controller": {
      ...nodeFlags["bootstrap-controller"],
      short: "C",
    },
    "command-config": {
      ...nodeFlags["command-config"],
      short: "c",
      also: ["config"],
    },
  },
  examples: [
    "kq kafka-cluster.sh cluster-id --bootstrap-server localhost:9092",
  ],
  run(context, { flags, args: [word] }) {
    const action = actionOfWord(context, flags, ACTION_FLAGS, word);
    const { out } = context;
    return withNodes(
      context,
      flags,
      async ({ cluster }, { clusterId, brokers }) => {
        if (action === "cluster-id") {
          return await out.line(`Cluster ID: ${clusterId}`);
        }
        if (action === "unregister") {
          const brokerId = required(flags, "id");
          expectSuccess(
            await cluster.callAny(
              UNREGISTER,
              { brokerId },
              { deadlineMs: cluster.deadline() },
            ),
          );
          return await out.line(`Broker ${brokerId} is no longer registered.`);
        }
        const isBroker = flags["bootstrap-controller"] === undefined;
        const shown = <T>(cells: T[]) =>
          isBroker ? cells : cells.toSpliced(4, 1);
        await out.text(table(shown([10, 1, 10, 10, 10, 15]), [
          shown(["ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE"]),
          ...brokers.toSorted((a, b) => a.brokerId - b.brokerId).map((
            { brokerId, host, port, rack, isFenced },
          ) =>
            shown<unknown>([
              brokerId,
              host,
              port,
              String(rack),
              isFenced ? "fenced" : "unfenced",
              isBroker ? "broker" : "controller",
            ])
          ),
        ]));
      },
    );
  },
});
