// Throttles on a cluster whose controller does not manage them, as on Apache Kafka.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { withBrokers } from "../../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";

await loadLazyModules();

/** Runs a command, and lets its reassignments complete. Returns both output streams. */
type Kq = (line: string, stdin?: string, exitCode?: number) => Promise<string>;

function test(name: string, body: (kq: Kq) => Promise<void>): void {
  Deno.test(name, () =>
    withBrokers(2, async (world) => {
      const { host } = world.zk;
      const handle = (): never => {
        throw new KafkaError("UNSUPPORTED_VERSION", "it requires a kq broker");
      };
      world.wrapApis = (apis) =>
        apis.map((api) =>
          api.request.name === "MovePartitionsRequest"
            ? { ...api, handle }
            : api
        );
      for (const id of [1, 2]) {
        await world.broker(id).stop();
        await world.start(id);
      }
      await body(async (line, stdin, expected = 0) => {
        await sleep(host.clock, 4000);
        const { exitCode, stdout, stderr } = await runCommand([
          ...line.split(" "),
          "-b",
          world.bootstrap,
        ], { host, stdin });
        equal(exitCode, expected, `${line}: ${stderr}`);
        return stdout + stderr;
      });
    }));
}

test("a reassignment leaves the operator's own rate as it was", async (kq) => {
  const planOf = (topic: string): string =>
    JSON.stringify({ partitions: [{ topic, partition: 0, replicas: [2] }] });
  await kq(
    "topic create bulk --replica-assignment 1:2 -c leader.replication.throttled.replicas=*",
  );
  await kq("topic create a b c --replica-assignment 1");
  await kq("config set broker 1 leader.replication.throttled.rate=1MB");
  const before = await kq("config get broker 1");
  match(
    await kq("reassign execute - --throttle 50MB/s", planOf("a")),
    /to 50 MB\/s \(was 1 MB\/s\)/,
  );
  equal(await kq("config get broker 1"), before);
  match(
    await kq("reassign execute - --throttle 50MB/s --detach", planOf("b")),
    /broker 1 keeps its leader/,
  );
  await kq("reassign verify -", planOf("b"));
  equal(await kq("config get broker 1"), before);
  match(
    await kq("reassign execute - --throttle 5kB/s --detach", planOf("c")),
    /afterwards: kq config set broker 1 leader.*rate=1000000/,
  );
});

test("drain and add remove the throttles of their detached call", async (kq) => {
  await kq("topic create t --replica-assignment 1,2");
  const settings = async (): Promise<string> =>
    await kq("config get topic t") + await kq("config get broker 1") +
    await kq("config get broker 2");
  for (const verb of ["drain", "add"]) {
    await kq(`broker ${verb} 2 --throttle 1MB/s --detach`);
    match(await settings(), /throttled/);
    await kq(`broker ${verb} 2`);
    doesNotMatch(await settings(), /throttled/);
  }
});

test("topic alter prints how to remove its throttles", async (kq) => {
  await kq("topic create t --replica-assignment 1");
  const settings = async (): Promise<string> =>
    await kq("config get topic t") + await kq("config get broker 2");
  const output = await kq(
    "topic alter t --replication-factor 2 --throttle 1MB/s",
  );
  match(await settings(), /throttled/);
  const doctor = /after completion, kq (.*) prints/.exec(output)![1];
  for (const line of (await kq(doctor, "", 1)).match(/config unset .*/g)!) {
    await kq(line);
  }
  doesNotMatch(await settings(), /throttled/);
});
