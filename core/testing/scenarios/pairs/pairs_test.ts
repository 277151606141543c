// Features in pairs: every topic state, crossed with every action on a topic.

import { deepEqual, equal, match } from "node:assert/strict";
import { withSites } from "../../fixtures/mirror_world.ts";
import { ACTIONS, type Outcome } from "./actions.ts";
import { KEYS, STATES, TOPIC } from "./states.ts";

type State = keyof typeof STATES;
type Action = keyof typeof ACTIONS;

const COLUMNS = Object.keys(ACTIONS) as Action[];

// deno-fmt-ignore
const OUTCOMES: Record<State, readonly Outcome[]> = {
  //              produce     deadLetter  redrive     backUp     restore     prune     mirror     undelete  export
  plain:         ["appended", "appended", "appended", "copied",  "replaced", "intact", "copied",  "intact", "defined"],
  validated:     ["rejected", "held",     "held",     "copied",  "replaced", "intact", "copied",  "intact", "defined"],
  mirrored:      ["rejected", "held",     "held",     "copied",  "replaced", "intact", "copied",  "intact", "defined"],
  tiered:        ["appended", "appended", "appended", "copied",  "replaced", "intact", "copied",  "intact", "defined"],
  compacted:     ["appended", "appended", "appended", "copied",  "replaced", "intact", "copied",  "intact", "defined"],
  transactional: ["appended", "appended", "appended", "copied",  "replaced", "intact", "copied",  "intact", "defined"],
  trashed:       ["rejected", "held",     "held",     "omitted", "created",  "intact", "omitted", "intact", "omitted"],
  recreated:     ["appended", "appended", "appended", "copied",  "replaced", "intact", "copied",  "intact", "defined"],
  reassigning:   ["appended", "appended", "appended", "copied",  "replaced", "intact", "copied",  "intact", "defined"],
};

/** The row of each entry of `core/broker/features/`; `null` if it gives a topic no state. */
const ROW_OF_FEATURE: Record<string, State | null> = {
  audit: null,
  backup_claims: null,
  console: null,
  erasure: null,
  events: null,
  faults: null,
  group_progress: null,
  losses: null,
  mirror_topics: "mirrored",
  replica_checks: null,
  rest: null,
  self_repair: "reassigning",
  tiered: "tiered",
  trash: "trashed",
  validation: "validated",
};

const SETTINGS = {
  "auto.create.topics.enable": "false",
  "default.replication.factor": 1,
  "share.coordinator.state.topic.num.partitions": 1,
  "remote.log.manager.task.interval.ms": 500,
  "log.retention.check.interval.ms": 1000,
  // One batch per fetch, so that a throttled reassignment lasts.
  "replica.fetch.max.bytes": 1,
};

for (const state of Object.keys(OUTCOMES) as State[]) {
  for (const [column, action] of COLUMNS.entries()) {
    const expected = OUTCOMES[state][column];
    Deno.test(`${action} of a ${state} topic: ${expected}`, () =>
      withSites({
        brokerCount: state === "reassigning" ? 2 : 1,
        a: { ...SETTINGS, "remote.log.storage.url": "/remote" },
        b: { ...SETTINGS, "remote.log.storage.url": "/remote" },
      }, async (world) => {
        await STATES[state](world);
        equal(await ACTIONS[action](world), expected);
      }));
  }
}

// To keep offsets, a mirror must append every batch, also those from before validation was enabled.
Deno.test("mirror into a validated topic: not validated until it is promoted", () =>
  withSites({ a: SETTINGS, b: SETTINGS }, async (world) => {
    const { a, b } = world;
    const key = "confluent.value.schema.validation";
    await STATES.plain(world);
    await a.kq(`topic alter ${TOPIC} -c ${key}=true`);
    equal(await ACTIONS.mirror(world), "copied");
    const { topics } = b.brokers[0].broker.cluster.image;
    equal(topics.get(TOPIC)!.config.get(key), "true");
    const promoted = await world.kq(
      `mirror promote --from a=${a.bootstrap} --to b=${b.bootstrap} --yes`,
    );
    equal(promoted.exitCode, 0, promoted.stderr);
    match(
      (await b.attempt(`produce ${TOPIC}`, "no schema\n")).stderr,
      /Schema validation failed/,
    );
    deepEqual(await b.read(TOPIC, "-f %k\\n"), KEYS);
  }));

Deno.test("every broker feature names its row", () => {
  const folder = new URL("../../../broker/features/", import.meta.url);
  deepEqual(
    [...Deno.readDirSync(folder)].filter(({ isDirectory }) => isDirectory)
      .map(({ name }) => name).sort(),
    Object.keys(ROW_OF_FEATURE),
    "Add the feature to ROW_OF_FEATURE, and its state to STATES and OUTCOMES.",
  );
});
