// Three Java instances of an exactly-once word count with standby tasks form a streams group
// on the cluster that `kq cluster init` writes. Each round kills an instance, and then the
// node of the group coordinator. Every committed count must be exact.
//
//   scripts/deno run -A scripts/kills/streams_group_kills.ts [--rounds N]
//
// Needs Java 25 and Maven. Exits with 1 if a check fails, and keeps the files.
//
// usage: scripts/deno run -A scripts/kills/streams_group_kills.ts --rounds 1

import { freePorts } from "../../core/testing/free_ports.ts";
import { kqCommand, KqProcess } from "../harness/kq_process.ts";
import { timed } from "../harness/probe.ts";
import { numberFlags } from "./flags.ts";
import { JavaWordCount } from "./streams/java_word_count.ts";

const IDS = [1, 2, 3];
const { rounds } = numberFlags(Deno.args, { rounds: 3 });
const work = await Deno.makeTempDir({ prefix: "kq-streams-group-kills-" });
const ports = IDS.map(() => freePorts(3));
const nodes = new Map<number, KqProcess>();

async function startNode(id: number): Promise<void> {
  const folder = `${work}/site/nodes/127.0.0.1-${ports[id - 1]}`;
  const log = await Deno.makeTempFile({ dir: folder, suffix: ".log" });
  const node = new KqProcess(
    ["broker", "start", `${folder}/server.properties`],
    { out: log, err: log },
  );
  nodes.set(id, node);
  await node.waitUntilReady(
    `node ${id}`,
    () => Deno.readTextFileSync(log).includes("ready on"),
    { timeoutMs: 300_000, intervalMs: 200 },
  );
}

async function run(): Promise<number> {
  const [program, ...args] = kqCommand();
  const hosts = ports.map((port) => `127.0.0.1:${port}`);
  await timed(program, [
    ...args,
    "cluster",
    "init",
    ...hosts,
    "--out",
    `${work}/site`,
  ]);
  await Promise.all(IDS.map(startNode));
  await using count = await JavaWordCount.start(
    work,
    `${work}/site/admin.properties`,
  );
  for (const id of IDS) count.startInstance(id);
  await count.catchUp("three instances started");
  for (let round = 0; round < rounds; round++) {
    const id = IDS[round % IDS.length];
    await count.awaitStandbys(id);
    await count.stopInstance(id, "SIGKILL");
    await count.catchUp(`instance ${id} killed`);
    const [{ coordinator }] = JSON.parse(
      await count.kq("group list words -o json"),
    );
    count.startInstance(id);
    await nodes.get(coordinator)!.end("SIGKILL");
    await count.catchUp(
      `instance ${id} restarted, and node ${coordinator} killed`,
    );
    await startNode(coordinator);
    await count.kq("wait cluster --healthy --for 5m");
  }
  for (const id of IDS) await count.awaitStandbys(id);
  return await count.finish();
}

try {
  console.log(
    `${await run()} words counted exactly once, with ${rounds} instances and ${rounds} nodes killed`,
  );
} finally {
  await Promise.all(nodes.values().map((node) => node.end("SIGKILL")));
}
await Deno.remove(work, { recursive: true });
