// A real Prometheus watches three combined nodes with the shipped alert rules, whose waiting
// times are shortened. A healthy cluster must fire no availability alert, and every query of the
// rules and the dashboard must find series. Then nodes are killed until each of those alerts fires.
//
//   deno run -A scripts/kills/alert_kills.ts
//
// Exits with 1 if that does not hold, and keeps the files.
//
// usage: scripts/deno run -A scripts/kills/alert_kills.ts

import { deepEqual, equal } from "node:assert/strict";
import { parse } from "yaml";
import { freePorts } from "../../core/testing/free_ports.ts";
import { eventually, waitForValue } from "../../core/testing/wait_until.ts";
import { KraftCluster, runKq } from "../harness/brokers/kraft_cluster.ts";
import { unpackedTool } from "../harness/install/install.ts";
import { kqCommand } from "../harness/kq_process.ts";
import { ManagedProcess } from "../harness/process.ts";

const shipped = (name: string): string =>
  Deno.readTextFileSync(
    new URL(`../../deploy/monitoring/${name}`, import.meta.url),
  );
const RULES = shipped("alerts.yaml");
const GROUPS: { name: string; rules: { alert: string }[] }[] =
  parse(RULES).groups;
const AVAILABILITY = GROUPS.find(({ name }) => name === "kq-availability")!
  .rules.map(({ alert }) => alert);
const PANELS: { targets: { expr: string }[] }[] =
  JSON.parse(shipped("dashboard.json")).panels;
/** These nodes have no TLS. */
const ABSENT_METRIC = "kq_certificate_ends_in_seconds";
const WAIT = { timeoutMs: 120_000, intervalMs: 1000 };

const prometheus = await unpackedTool("prometheus", ["prometheus"]);
const work = await Deno.makeTempDir({ prefix: "kq-alert-kills-" });
const [webAddress, backupAddress] = [0, 1].map(() =>
  `127.0.0.1:${freePorts()}`
);
const processes: ManagedProcess[] = [];
const fired = new Set<string>();
const cluster = new KraftCluster({
  directory: work,
  nodes: 3,
  settings: ({ port }) => ({
    "http.listeners": `127.0.0.1:${port + 1}`,
    "remote.log.storage.url": `${work}/store`,
    "offsets.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
  }),
});

function spawn(name: string, command: string[]): void {
  const log = `${work}/${name}.log`;
  processes.push(new ManagedProcess(command, { out: log, err: log }));
}

function argsOf(line: string): string[] {
  return [...line.split(" "), "-b", cluster.bootstrap];
}

async function kq(line: string): Promise<void> {
  const { code, output } = await runKq(cluster.nodes[0], argsOf(line));
  equal(code, 0, `kq ${line}: ${output}`);
}

function configurePrometheus(targets: readonly string[]): void {
  Deno.writeTextFileSync(
    `${work}/alerts.yaml`,
    RULES.replaceAll(/for: \d+m/g, "for: 4s"),
  );
  Deno.writeTextFileSync(`${work}/targets.json`, JSON.stringify([{ targets }]));
  Deno.writeTextFileSync(
    `${work}/prometheus.yaml`,
    JSON.stringify({
      global: { scrape_interval: "4s", evaluation_interval: "2s" },
      rule_files: ["alerts.yaml"],
      scrape_configs: [{
        job_name: "kq",
        file_sd_configs: [{ files: ["targets.json"] }],
      }],
    }),
  );
}

/** The labels of the series that an expression returns. */
async function query(expression: string): Promise<Record<string, string>[]> {
  const response = await fetch(
    `http://${webAddress}/api/v1/query?query=${encodeURIComponent(expression)}`,
  );
  const { data, error } = await response.json();
  if (error) throw new Error(`${expression}: ${error}`);
  return data.result.map(({ metric }: { metric: object }) => metric);
}

/** Waits until these availability alerts fire, and no others but the tolerated ones. */
async function expectAlerts(
  when: string,
  expected: readonly string[],
  tolerated: readonly string[] = [],
): Promise<void> {
  const firing = await waitForValue(
    async () =>
      (await query('count by (alertname) (ALERTS{alertstate="firing"})')).map((
        { alertname },
      ) => alertname),
    (names) =>
      AVAILABILITY.every((name) =>
        tolerated.includes(name) ||
        names.includes(name) === expected.includes(name)
      ),
    `${when}, the list of alerts`,
    WAIT,
  );
  for (const name of expected) fired.add(name);
  console.log(`${when}: ${firing.sort().join(", ") || "no alert"}`);
}

async function expectSeries(): Promise<void> {
  const expressions = [
    ...new Set(RULES.match(/\w+(?=\{job)/g)),
    ...PANELS.flatMap(({ targets }) => targets).map(({ expr }) =>
      expr.replaceAll("$job", "kq").replaceAll("$__rate_interval", "1m")
    ),
  ].filter((each) => each !== ABSENT_METRIC);
  await eventually(async () => {
    const results = await Promise.all(expressions.map(query));
    deepEqual(
      expressions.filter((_, index) => results[index].length === 0),
      [],
    );
  }, WAIT);
  console.log(`${expressions.length} metrics and panels have series`);
}

console.log(`files in ${work}`);
try {
  Deno.mkdirSync(`${work}/store`);
  Deno.writeTextFileSync(`${work}/records`, "one\n");
  await cluster.startKq();
  await kq(
    "topic create strict -r 3 -c min.insync.replicas=3 -c remote.storage.enable=true",
  );
  await kq("topic create single -p 3 -r 1");
  await kq(`produce strict ${work}/records`);
  await kq("consume strict --group readers --from-beginning -n 1");
  await kq(`backup create --to ${work}/backup --alert-after 1h`);
  spawn("worker", [
    ...kqCommand(),
    ...argsOf("consume strict --share --group workers"),
  ]);
  spawn("backup", [
    ...kqCommand(),
    ...argsOf(
      `backup create --to ${work}/backup --follow --metrics ${backupAddress}`,
    ),
  ]);
  configurePrometheus([
    ...cluster.nodes.map(({ port }) => `127.0.0.1:${port + 1}`),
    backupAddress,
  ]);
  spawn("prometheus", [
    prometheus,
    `--config.file=${work}/prometheus.yaml`,
    `--storage.tsdb.path=${work}/tsdb`,
    `--web.listen-address=${webAddress}`,
  ]);
  await expectSeries();
  await expectAlerts("healthy", []);

  // The controller survives, so it must notice the lost quorum by itself.
  const [{ instance }] = await query(
    "kafka_controller_kafkacontroller_activecontrollercount == 1",
  );
  const victims = cluster.nodes.filter(({ port }) =>
    !instance.endsWith(`:${port + 1}`)
  );
  const ofPartitions = [
    "KqPartitionsOffline",
    "KqUnderMinIsr",
    "KqUnderReplicated",
  ];
  await cluster.stop("SIGKILL", [victims[0]]);
  await expectAlerts("one node killed", [
    "KqNodeDown",
    "KqVoterOffline",
    ...ofPartitions,
  ]);
  await cluster.stop("SIGKILL", [victims[1]]);
  await expectAlerts("two nodes killed", [
    "KqNodeDown",
    "KqQuorumLost",
    "KqNoActiveController",
  ], ofPartitions);
  await cluster.startKq(victims);
  await expectAlerts("restarted", []);
  await cluster.stop("SIGKILL");
  await expectAlerts("all nodes killed", ["KqClusterDown", "KqNodeDown"]);
  configurePrometheus([]);
  await expectAlerts("all targets removed", ["KqNoMetrics"]);
  deepEqual(fired, new Set(AVAILABILITY));
} finally {
  await Promise.all([
    cluster.stop("SIGKILL"),
    ...processes.map((each) => each.end("SIGKILL")),
  ]);
}
await Deno.remove(work, { recursive: true });
