// Servers started by `kq … start`, as dashboards and log collectors see them.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { run } from "../../core/tools/cli/run.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import {
  TestClient,
  until,
} from "../../core/testing/fixtures/broker_fixture.ts";
import { startTestBroker } from "../../core/testing/fixtures/command_world.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { ODD_TEXT } from "../../core/testing/fixtures/monitor_fixture.ts";
import { samplesOf, shapesOf } from "../../core/testing/fixtures/samples.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../core/platform/wire/kafka/messages/fetch.ts";
import { commands } from "../mod.ts";

const host = denoHost();
const dataOf = (name: string) =>
  Deno.readTextFileSync(
    new URL(`../../testdata/monitoring/${name}`, import.meta.url),
  );
const DASHBOARDS: Record<string, string[]> = JSON.parse(
  dataOf("dashboard_names.json"),
);

async function get(port: number, path: string, headers = {}) {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
  return { status: response.status, text: await response.text() };
}

const scrape = async (port: number, query = "") =>
  samplesOf((await get(port, `/metrics?${query}`)).text);

function expectNames(
  samples: Map<string, number>,
  wanted: readonly string[],
): void {
  const names = new Set(samples.keys().map((key) => key.split("{")[0]));
  deepEqual(wanted.filter((name) => !names.has(name)), []);
}

/** Runs a command until the returned function is called. */
function begin(...words: string[]): () => Promise<number> {
  const process = new FakeProcess({});
  const running = run(words, { host, process, table: commands });
  return () => {
    process.signal("SIGTERM");
    return running;
  };
}

async function askInOldVersion(address: string): Promise<void> {
  const io = await host.net.connect({
    host: "127.0.0.1",
    port: Number(address.split(":")[1]),
  });
  await new TestClient(io).call([fetchRequest, fetchResponse], 2, {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [],
  });
  io.close();
}

Deno.test("monitoring a broker", async ({ step }) => {
  const folder = await Deno.makeTempDir();
  const port = freePorts();
  const keys = [
    `http.listeners=127.0.0.1:${port}`,
    "log.format=json",
    "broker.id=1",
    "offsets.topic.num.partitions=1",
    "group.initial.rebalance.delay.ms=0",
  ];
  const broker = await startTestBroker(
    folder,
    keys.map((key) => `--override=${key}`),
  );
  await broker.kq([
    "quota",
    "set",
    "--client-defaults",
    "produce=99MB/s",
    "consume=99MB/s",
    "requests=900",
  ]);
  await broker.kq(["topic", "create", "t"]);
  await broker.kq(["produce", "t", "-X", `client.id=${ODD_TEXT}`], {
    stdin: "a\nb\n",
  });
  await askInOldVersion(broker.address);
  const leave = begin(
    "consume",
    "t",
    "--group",
    ODD_TEXT,
    "--from-beginning",
    "-b",
    broker.address,
    "-X",
    "auto.commit.interval.ms=10",
  );
  await until(
    host,
    async () => (await get(port, "/metrics")).text.includes("group_lag{"),
  );

  await step("has every name that public dashboards ask for", async () => {
    for (const dialect of ["strimzi", "confluent", "kminion"]) {
      expectNames(await scrape(port, `names=${dialect}`), DASHBOARDS[dialect]);
    }
    const kept = await scrape(port, "case=keep");
    expectNames(kept, DASHBOARDS.kudo);
    ok(
      kept.get(
        "kafka_controller_ControllerStats_LeaderElectionRateAndTimeMs_count",
      )! > 0,
    );
    equal(
      kept.get(
        'kafka_server_BrokerTopicMetrics_MessagesIn_total{topic="t"}',
      ),
      2,
    );
    match(
      (await get(port, "/metrics?names=x")).text,
      /^names: expected one of strimzi, /,
    );
  });

  await step("has the names and labels that their rules give", async () => {
    for (const dialect of ["strimzi", "confluent"]) {
      const shapes = shapesOf((await scrape(port, `names=${dialect}`)).keys());
      deepEqual(
        dataOf(`jmx_exporter_${dialect}.txt`).trim().split("\n").filter((
          shape,
        ) => !shapes.has(shape)),
        [],
      );
    }
  });
  await leave();

  await step("changes the levels of its loggers while it runs", async () => {
    const config = (verb: string, what: string) =>
      broker.kq(["config", verb, "broker-loggers", "1", what]);
    match(
      (await config("set", "kafka.request.logger=debug")).stdout,
      /INFO\s+DEBUG/,
    );
    await broker.kq(["topic", "list", "-X", `client.id=${ODD_TEXT}`]);
    match(
      (await config("unset", "kafka.request.logger")).stdout,
      /DEBUG\s+INFO/,
    );
    match((await config("set", "kafka=loud")).stderr, /one of the levels/);
    match((await config("unset", "root")).stderr, /not removed/);
    const lines = broker.process.stderr.trim().split("\n").map((line) =>
      JSON.parse(line)
    );
    ok(
      lines.some(({ request, clientId }) =>
        request === "Metadata" && clientId === ODD_TEXT
      ),
    );
    ok(!lines.some(({ request }) => request === "Produce"));
  });
  await broker.stop();
  await Deno.remove(folder, { recursive: true });
});

Deno.test("coordinators are ready once they have a leader, and report ZooKeeper's names", async () => {
  const folder = await Deno.makeTempDir();
  const ports = [freePorts(4), freePorts(4)];
  const start = (id: number) =>
    begin(
      "coordinator",
      "start",
      `--id=${id}`,
      `--data=${folder}/${id}`,
      "admin.enableServer=true",
      "admin.serverAddress=127.0.0.1",
      `admin.serverPort=${ports[id - 1]}`,
      ...ports.map((port, at) =>
        `--server=${at + 1}=127.0.0.1:${port + 1}:${port + 2};127.0.0.1:${
          port + 3
        }`
      ),
    );
  const untilStatus = (port: number, status: number) =>
    until(
      host,
      async () =>
        (await get(port, "/readyz").catch(() => null))?.status === status,
    );
  const stops = [start(1)];
  await untilStatus(ports[0], 503);
  equal((await scrape(ports[0])).get("zookeeper_quorumsize"), 2);
  stops.push(start(2));
  for (const port of ports) await untilStatus(port, 200);
  const samples = await scrape(ports[1]);
  expectNames(samples, [
    ...DASHBOARDS.zookeeper,
    "znode_count",
    "fsynctime_sum",
    "synced_followers",
  ]);
  equal(
    samples.get(
      'zookeeper_inmemorydatatree_nodecount{memberType="Leader",replicaId="2"}',
    ),
    samples.get("znode_count"),
  );
  match(
    (await get(ports[0], "/jolokia/search/*:name2=*,*")).text,
    /name1=replica.1,name2=Follower"/,
  );
  equal(
    (await get(ports[0], "/jolokia", { origin: "http://other.example" }))
      .status,
    403,
  );
  for (const stop of stops) await stop();
  await Deno.remove(folder, { recursive: true });
});
