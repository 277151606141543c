// kq fault add

import { encodeHex } from "../../core/platform/base/bytes.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import {
  broadcastFault,
  validating,
} from "../../core/broker/features/faults/client.ts";
import type { FaultRule } from "../../core/broker/features/faults/types.ts";
import { printFaults, withFaultAdmin } from "./_faults.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

export default command({
  details: `
    Needs brokers that were started with --faults. The first rule that matches a request applies.
    Requests between brokers match only if --client-id names them (broker-2).`,
  args: [],
  flags: {
    error: {
      kind: "text",
      value: "NAME",
      doc: "Respond with this Kafka error",
    },
    drop: { kind: "switch", doc: "Close the connection without a response" },
    delay: { kind: "duration", value: "TIME", doc: "Delay the request" },
    when: {
      kind: "choice",
      of: ["before", "after"],
      default: "before",
      doc: "Before or after the broker handles the request",
    },
    api: { kind: "text", value: "NAME", doc: "Only this API, such as Produce" },
    topic: { kind: "text", value: "NAME", doc: "Only this topic" },
    "client-id": { kind: "text", value: "ID", doc: "Only this client id" },
    broker: { kind: "whole", min: 0, value: "ID", doc: "Only this broker" },
    skip: {
      kind: "whole",
      min: 0,
      value: "N",
      doc: "Let N requests pass first",
    },
    count: { kind: "whole", min: 1, value: "N", doc: "Stop after N faults" },
    probability: {
      kind: "number",
      min: 0,
      max: 1,
      value: "P",
      doc: "Affect this share of the requests",
    },
    seed: {
      kind: "whole",
      min: 0,
      value: "N",
      doc: "Seed for --probability (default 0)",
    },
    ...dryRunFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Alter Cluster" },
  noUndo: "it is meant for test clusters",
  examples: [
    "kq fault add --api Produce --drop --when after --count 1",
    "kq fault add --api Fetch --topic orders --error NOT_LEADER_OR_FOLLOWER --count 3",
    "kq fault add --client-id billing --delay 2s --probability 0.1 --seed 7",
  ],
  run: async (context, { flags }) => {
    const { error, drop, when, api, topic, broker } = flags;
    const { skip, count, probability, seed } = flags;
    if (probability === undefined) {
      warnIgnored(context, flags, ["seed"], "without --probability");
    }
    const rule: FaultRule = {
      ...{ error, drop, when, api, topic, broker, skip, count, probability },
      ...{ seed, delayMs: flags.delay, clientId: flags["client-id"] },
    };
    const id = encodeHex(context.host.randomBytes(4));
    const faults = await withFaultAdmin(
      context,
      flags,
      (admin) =>
        broadcastFault(
          admin,
          validating({ kind: "add", id, rule }, flags["dry-run"]),
        ),
    );
    if (flags["dry-run"]) {
      return noteDryRun(context, `add the rule ${JSON.stringify(rule)}`);
    }
    await printFaults(
      context,
      flags.output,
      faults.filter((fault) => fault.id === id),
    );
  },
});
