// A Java word count in a streams group keeps exact counts while its broker is replaced:
// Apache Kafka by kq and back, with the application running.
//
// Needs Java 25 and Maven. Exits with 1 if a check fails, and keeps the files.
//
// usage: scripts/deno run -A scripts/kills/streams_group_swaps.ts

import { deepEqual, equal } from "node:assert/strict";
import { KraftCluster, runKq } from "../harness/brokers/kraft_cluster.ts";
import { JavaWordCount } from "./streams/java_word_count.ts";

const work = await Deno.makeTempDir({ prefix: "kq-streams-group-swaps-" });

async function groupOf(
  count: JavaWordCount,
): Promise<{ type: string; memberIds: string[] }> {
  const [{ type, members }] = JSON.parse(
    await count.kq("group describe words --sample 0s -o json"),
  );
  return {
    type,
    memberIds: members.map((each: { memberId: string }) => each.memberId)
      .sort(),
  };
}

async function swapWithKafka(
  cluster: KraftCluster,
  count: JavaWordCount,
): Promise<void> {
  const [node] = cluster.nodes;
  await count.catchUp("on Apache Kafka");
  const before = await groupOf(count);
  equal(before.type, "streams");
  await cluster.stop();
  await cluster.startKq();
  deepEqual(await groupOf(count), before);
  // It sends the topology that Kafka has stored, and Kafka later reads kq's records of it.
  count.startInstance(2);
  await count.awaitStandbys(2);
  await count.catchUp("kq has taken over");
  const grown = await groupOf(count);
  await cluster.stop();
  const { code, output } = await runKq(node, ["kraft", "export", node.file]);
  equal(code, 0, output);
  await cluster.startKafka();
  deepEqual(await groupOf(count), grown);
  await count.stopInstance(2, "SIGTERM");
  await count.catchUp("back on Apache Kafka");
  await cluster.stop();
  await cluster.startKq();
  await count.catchUp("on kq again");
}

{
  await using cluster = await KraftCluster.start({ directory: work });
  const clientFile = `${work}/client.properties`;
  Deno.writeTextFileSync(
    clientFile,
    `bootstrap.servers=${cluster.bootstrap}\n`,
  );
  await using count = await JavaWordCount.start(work, clientFile);
  count.startInstance(1);
  await swapWithKafka(cluster, count);
  console.log(`${await count.finish()} words counted exactly once`);
}
await Deno.remove(work, { recursive: true });
