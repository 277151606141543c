// Loses the response of every changing call of the library, and compares the outcome that the
// call reports with what has happened. `KQ_CASES=PATTERN` runs only the calls that match.

import { deepEqual, ok } from "node:assert/strict";
import { createAdmin } from "../../../client/admin.ts";
import { CHANGE_ADVICE } from "../../../client/change_advice.ts";
import {
  asError,
  ClusterUnreachableError,
} from "../../../client/client_error.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "../../../client/transactions/transaction_errors.ts";
import { createProducer } from "../../../client/producer.ts";
import { outcomeOf } from "../../../platform/base/change_outcome.ts";
import { HostError } from "../../../platform/host/host.ts";
import { apiKeys } from "../../../platform/wire/kafka/api_keys.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { commandOf } from "../commands/terminal.ts";
import { CommandCluster } from "../commands/world.ts";
import { type Case, CASES, EXEMPT, type Scene } from "./cases.ts";
import { type Loss, LossyLink } from "./lossy_link.ts";

const SELECTED = new RegExp(Deno.env.get("KQ_CASES") ?? "");
const CONFIG = {
  "bootstrap.servers": "b1:9092",
  "default.api.timeout.ms": "3000",
  "request.timeout.ms": "1000",
};
const RELEASED_CLASSES = [
  KafkaError,
  HostError,
  ClusterUnreachableError,
  AbortableTransactionError,
  FatalTransactionError,
];

/** `closes`: the application closes its client when the response is lost. */
const FAULTS: readonly { loss: Loss; closes?: true }[] = [
  { loss: "one response" },
  { loss: "every response" },
  { loss: "every response", closes: true },
  { loss: "the response and the cluster" },
  { loss: "the request and the cluster" },
  { loss: "the cluster" },
];

async function stateOf({ state }: Case, scene: Scene): Promise<string> {
  if (typeof state !== "string") return JSON.stringify(await state(scene));
  return (await scene.cluster.attempt(state.replaceAll("$N", scene.name)))
    .stdout;
}

/** @returns What is wrong with the reported outcome; `null` if nothing is. */
async function violation(
  each: Case,
  { loss, closes }: typeof FAULTS[number],
  around: Omit<Scene, "host">,
): Promise<string | null> {
  const { cluster, name } = around;
  const link = new LossyLink(cluster.terminal.host);
  const scene = { ...around, host: link.host };
  await cluster.fill(name);
  for (const line of each.setup ?? []) {
    await cluster.kq(line.replaceAll("$N", name));
  }
  await each.prepare?.(scene);
  const { call, close } = await each.open(scene);
  const before = await stateOf(each, scene);
  link.arm(loss, each.keys);
  const end = () => Promise.resolve(close()).catch(() => {});
  if (closes) void link.struck.then(end);
  const error = await call().catch(asError);
  const { hasStruck } = link;
  await end();
  await cluster.sleep(500);
  const hasChanged = await stateOf(each, scene) !== before;
  const outcome = outcomeOf(error);
  const report = `${outcome}: ${error?.message}`;
  if (loss !== "the cluster" && !hasStruck) {
    return `nothing was lost; ${report}`;
  }
  if (outcome === (hasChanged ? "not-done" : "done")) {
    return `it has ${hasChanged ? "" : "not "}taken effect, but is ${report}`;
  }
  if (error === null) return null;
  if (each.recovers && loss === "one response") {
    return `its retry succeeded, but it is ${report}`;
  }
  if (!RELEASED_CLASSES.some((type) => error instanceof type)) {
    return `its error has no released class; ${report}`;
  }
  if (loss === "the cluster") {
    // The other clients have open connections, or continue in the background.
    return each.call.startsWith("Admin.") && outcome !== "not-done"
      ? `nothing was sent, but it is ${report}`
      : null;
  }
  return outcome === "unknown" &&
      /the outcome is unknown: \w/.test(error.message)
    ? null
    : `the request got no response, but is ${report}`;
}

for (const fault of FAULTS) {
  Deno.test(`a call that loses ${fault.loss}${fault.closes ? " and is closed" : ""} reports a true outcome`, () =>
    CommandCluster.run(async (cluster) => {
      const admin = createAdmin(cluster.terminal.host, CONFIG);
      const found: string[] = [];
      for (const [index, each] of CASES.entries()) {
        if (!SELECTED.test(each.call)) continue;
        const scene = { cluster, admin, config: CONFIG, name: `n${index}` };
        const problem = await violation(each, fault, scene);
        if (problem !== null) found.push(`${each.call}: ${problem}`);
      }
      admin.close();
      ok(found.length === 0, found.join("\n"));
    }, { "log.dirs": "/data/a,/data/b" }));
}

Deno.test("a transaction whose record has an unknown outcome is not committed", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    const link = new LossyLink(cluster.terminal.host);
    const producer = createProducer(link.host, {
      ...CONFIG,
      "delivery.timeout.ms": 3000,
      "transactional.id": "t",
    });
    await producer.initTransactions();
    producer.beginTransaction();
    link.arm("every response", [apiKeys.Produce]);
    const errors = [
      await producer.send({ topic: "t", value: "v" }).catch(asError),
      await producer.commitTransaction().catch(asError),
    ];
    ok(errors.every((error) => error instanceof AbortableTransactionError));
    deepEqual(errors.map(outcomeOf), ["unknown", "not-done"]);
    await producer.close({ timeoutMs: 0 });
  }));

Deno.test("every changing call of the library has a case", async () => {
  const source = await Deno.readTextFile(
    new URL("../../../client/library/clients.ts", import.meta.url),
  );
  const calls = [...source.matchAll(/export type (\w+) = Pick<([^>]+)>/g)]
    .filter(([, type]) => type !== "Consumer")
    .flatMap(([, type, members]) =>
      Array.from(members.matchAll(/"(\w+)"/g), ([, name]) => `${type}.${name}`)
    );
  const changing = calls.filter((call) =>
    !Object.values(EXEMPT).some((pattern) => pattern.test(call))
  );
  deepEqual(new Set(CASES.map(({ call }) => call)), new Set(changing));
});

Deno.test("the command of every advice exists", () => {
  for (const advice of Object.values(CHANGE_ADVICE)) {
    ok(commandOf(/check with (?:kq )?([^;]+)/.exec(advice)![1]), advice);
  }
});
