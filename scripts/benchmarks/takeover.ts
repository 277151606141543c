// How long 10,000 partitions wait for a new controller's decisions after kill -9 of the
// old one, which led a third of them: see scripts/bench.
//
// The measurement uses the coordinator's own modification time of each partition's state,
// so no requests are sent meanwhile.
//
// short: KQ_BENCH_ROUNDS=1 scripts/bench takeover

import {
  CONTROLLER,
  statePath,
} from "../../core/replication/metadata/znode_layout.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import {
  BROKER_COUNT,
  startThreeBrokers,
} from "../harness/brokers/cluster_presets.ts";
import type { ZnodeSession } from "../harness/ensemble/znode_session.ts";
import { timed } from "../harness/probe.ts";
import { middle, ROUNDS } from "./report/table.ts";

const TOPIC_COUNT = 10;
const PARTITIONS_EACH = 1000;
const SETTLED_MAX_MS = 120_000;
/** Reading all states costs the coordinator and a core as much time as deciding them. */
const UNASKED_MS = 3000;

const kq = Deno.args[0] ?? "dist/kq";
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
const cluster = await startThreeBrokers({
  name: "kq",
  directory: work,
  kq,
});

interface State {
  readonly leader: number;
  readonly isr: readonly number[];
  readonly changedMs: number;
}

const STATE_PATHS = Array.from(
  { length: TOPIC_COUNT },
  (_, topic) =>
    Array.from(
      { length: PARTITIONS_EACH },
      (_, partition) => statePath(`wide-${topic}`, partition),
    ),
).flat();

function statesOf(session: ZnodeSession): Promise<State[]> {
  return Promise.all(STATE_PATHS.map(async (path) => {
    const { data, stat } = await session.get(path);
    const { leader, isr } = JSON.parse(data);
    return { leader, isr, changedMs: Number(stat.mtime) };
  }));
}

/** Waits until all partitions satisfy a condition. */
async function waitForPartitions(
  session: ZnodeSession,
  isSo: (state: State) => boolean,
): Promise<State[]> {
  let states: State[] = [];
  await waitUntil(
    async () => (states = await statesOf(session)).every(isSo),
    () =>
      `${
        states.filter((state) => !isSo(state)).length
      } partitions are not settled`,
    { timeoutMs: SETTLED_MAX_MS, intervalMs: 500 },
  );
  return states;
}

/** Kills the controller; returns the time until the last partition had a leader, and until all was decided. */
async function takeOver(session: ZnodeSession): Promise<[number, number]> {
  await waitForPartitions(session, ({ isr }) => isr.length === BROKER_COUNT);
  // Otherwise the new controller would also repair what the previous round left.
  await cluster.electPreferred();
  await pause(UNASKED_MS);
  const before = await statesOf(session);
  const { data } = await session.get(CONTROLLER);
  const id: number = JSON.parse(data).brokerid;
  const broker = cluster.brokers[id - 1];
  const killedMs = Date.now();
  await broker.end("SIGKILL");
  await pause(UNASKED_MS);
  const states = await waitForPartitions(
    session,
    ({ leader }) => leader !== id && leader >= 0,
  );
  await broker.start();
  await broker.untilResponds();
  const last = (some: readonly State[]) =>
    Math.max(...some.map(({ changedMs }) => changedMs)) - killedMs;
  return [last(states.filter((_, i) => before[i].leader === id)), last(states)];
}

try {
  for (let i = 0; i < TOPIC_COUNT; i++) {
    await timed(kq, [
      ...["topic", "create", `wide-${i}`, "--partitions", `${PARTITIONS_EACH}`],
      ...["--replication-factor", `${BROKER_COUNT}`, "-b", cluster.addresses],
    ]);
  }
  const times: [number, number][] = [];
  for (let i = 0; i < ROUNDS; i++) times.push(await takeOver(cluster.session));
  const [led, decided] = [0, 1].map((i) =>
    middle(times.map((both) => both[i]))
  );
  console.log(
    `controller killed, ${STATE_PATHS.length} partitions: all have a leader after ` +
      `${led} ms, all is decided after ${decided} ms (wanted: 1000)`,
  );
} finally {
  await cluster.end();
  await Deno.remove(work, { recursive: true });
}
