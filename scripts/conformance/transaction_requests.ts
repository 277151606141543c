// Sends the same random requests about transactional ids to kq and to Apache Kafka, one
// after the other, and compares their responses: see
// scripts/conformance/transaction-requests.
//
// Not sent, because kq differs intentionally:
//
//   InitProducerId with an id and an epoch while that transaction is open   kq fences
//     no producer that continues itself, and lets none with another epoch abort
//   records in a transaction of no producer, records and offsets with an epoch that
//     no producer has been given   kq rejects them
//
// Seen occasionally, in at most one of a hundred ids, where kq differs as well:
//
//   a rejected offset commit   in Apache Kafka it removes the indication
//     that the producer's previous commit is still pending
//   InitProducerId with the epoch before the current one, after a transaction   kq
//     fences it

import { SimRandom } from "../../core/testing/sim/random.ts";
import {
  freePort,
  type RunningBroker,
  startKafka,
  startKq,
} from "../harness/brokers/single_broker.ts";
import {
  randomStep,
  TransactionSide,
} from "./transactions/transaction_side.ts";

const REQUESTS_OF_ID = 25;

/** Returns how many of the id's requests were sent; it prints the first difference and stops. */
async function compare(
  transactionalId: string,
  random: SimRandom,
  [kq, kafka]: readonly TransactionSide[],
): Promise<{ sent: number; isAlike: boolean }> {
  const trail: string[] = [];
  for (let i = 0; i < REQUESTS_OF_ID; i++) {
    const step = randomStep(random);
    if (step.do === "init" && step.goesOn) {
      const state = await kafka.describe(transactionalId);
      if (state.startsWith("Ongoing")) continue;
    }
    const ours = await kq.send(transactionalId, step);
    const theirs = await kafka.send(transactionalId, step);
    trail.push(`${JSON.stringify(step)}: ${theirs}`);
    if (ours === theirs) continue;
    console.log(`FAIL ${transactionalId}`);
    for (const line of trail) console.log(`     ${line}`);
    console.log(`     kq: ${ours}`);
    return { sent: trail.length, isAlike: false };
  }
  return { sent: trail.length, isAlike: true };
}

const seed = Number(Deno.args[0] ?? 1);
const idCount = Number(Deno.args[1] ?? 150);
const work = await Deno.makeTempDir({ prefix: "kq-transactions-" });
const brokers: RunningBroker[] = [];
try {
  const settings = {
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
  };
  for (const start of [startKq, startKafka]) {
    brokers.push(await start({ work, port: freePort(), settings }));
  }
  const sides = await Promise.all(
    brokers.map((each) => TransactionSide.open(each)),
  );
  const random = new SimRandom(seed);
  let sentCount = 0;
  let differentCount = 0;
  for (let i = 0; i < idCount; i++) {
    const { sent, isAlike } = await compare(`id-${i}`, random, sides);
    sentCount += sent;
    if (!isAlike) differentCount++;
  }
  for (const side of sides) side.close();
  console.log(
    `${sentCount} requests about ${idCount} transactional ids, ${differentCount} not answered alike`,
  );
  if (differentCount > 0) Deno.exitCode = 1;
} finally {
  for (const broker of brokers) await broker.stop();
  await Deno.remove(work, { recursive: true });
}
