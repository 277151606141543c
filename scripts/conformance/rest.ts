// Other people's programs use the REST servers of a secured cluster from `kq cluster init`:
//
// - Prometheus Alertmanager delivers an alert with the receiver of docs/develop/http.md.
// - curl writes random bodies while brokers and a separate server are killed. kcat must find every
//   body that got status 200, at its offset, and none that got 429 or 503.
// - An EventSource follows the topic meanwhile, and must get exactly what kcat does.
//
// usage: scripts/deno run -A scripts/conformance/rest.ts [ROUNDS]

import { deepEqual, equal, ok } from "node:assert/strict";
import { freePorts } from "../../core/testing/free_ports.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import { mustRun } from "../harness/commands.ts";
import { debianTool, nodeWith } from "../harness/install/install.ts";
import { kqCommand } from "../harness/kq_process.ts";
import { ManagedProcess } from "../harness/process.ts";

const ROUNDS = Number(Deno.args[0] ?? 1);
const PASSWORD = "of-alertmanager";
const LONG = { timeoutMs: 120_000 };

const FOLLOWER = `
  import { EventSource } from "eventsource";
  const [url, user] = process.argv.slice(2);
  const authorization = "Basic " + btoa(user);
  const source = new EventSource(url, {
    fetch: (url, init) => fetch(url, { ...init, headers: { ...init.headers, authorization } }),
  });
  source.onopen = () => console.error("open");
  source.onmessage = ({ data }) => console.log(data);
  source.onerror = ({ code, message, data }) => console.error(code, message, data);
  // The library's timer for reconnecting does not keep a process alive.
  setInterval(() => {}, 1000);
`;

for (const name of ["curl", "kcat"]) await debianTool(name);
const alertmanager = await debianTool("prometheus-alertmanager");
const { node, directory: modules } = await nodeWith(
  ["eventsource@5.1.9"],
  "eventsource",
);

const work = await Deno.makeTempDir({ prefix: "kq-rest-" });
const first = freePorts(17), ports = [first, first + 5, first + 10];
const [separatePort, alertPort] = [first + 15, first + 16];
const restPorts = [...ports.map((port) => port + 4), separatePort];
const ca = `${work}/site/ca.crt`, user = `alertmanager:${PASSWORD}`;
const env = { KQ_PROFILE_FILE: `${work}/site/admin.toml` };
const running = new Map<string, ManagedProcess>();
const logOf = (name: string) => ({
  out: `${work}/${name}.out`,
  err: `${work}/${name}.log`,
});
const kq = (line: string, stdin?: string) =>
  mustRun(line.split(" "), { stdin, env });

async function output([program, ...args]: string[]): Promise<Uint8Array> {
  return (await new Deno.Command(program, { args, stderr: "null" }).output())
    .stdout;
}

/** @returns Status 0 if there is no response. */
async function curl(
  url: string,
  ...args: string[]
): Promise<[status: number, body: string]> {
  const flags = [
    "-s",
    "--noproxy",
    "*",
    "-m",
    "40",
    "--cacert",
    ca,
    "-u",
    user,
    "-w",
    "%{http_code}",
  ];
  const text = new TextDecoder().decode(
    await output(["curl", ...flags, ...args, url]),
  );
  return [Number(text.slice(-3)), text.slice(0, -3)];
}

/** The values in base64, by `PARTITION:OFFSET`. */
async function kcat(topic: string): Promise<Map<string, string>> {
  const bytes = await output([
    ...`kcat -C -e -q -b localhost:${first} -t ${topic}`.split(" "),
    ...[
      "security.protocol=SASL_SSL",
      `ssl.ca.location=${ca}`,
      "sasl.mechanism=SCRAM-SHA-512",
      "sasl.username=alertmanager",
      `sasl.password=${PASSWORD}`,
    ]
      .flatMap((setting) => ["-X", setting]),
    ...["-f", "%p:%o %S\n%s"],
  ]);
  const values = new Map<string, string>();
  for (let at = 0; at < bytes.length;) {
    const start = bytes.indexOf(10, at) + 1;
    const [place, size] = new TextDecoder().decode(bytes.subarray(at, start))
      .split(" ");
    at = start + Number(size);
    values.set(place, bytes.subarray(start, at).toBase64());
  }
  return values;
}

/** Index 3 is the separate server. */
async function start(index: number): Promise<void> {
  const name = `server-${index}`, folder = nodeFolders[index % 3];
  const args = index < 3
    ? ["broker", "start", `${folder}/server.properties`]
    : [
      ...`rest start --listen 127.0.0.1:${separatePort} --keystore ${folder}/tls.key --certificate ${folder}/tls.crt`
        .split(" "),
    ];
  const readyCount = () =>
    Deno.readTextFileSync(logOf(name).err).split("ready on").length;
  const server = new ManagedProcess(
      [...kqCommand(), ...args],
      logOf(name),
      index < 3 ? {} : env,
    ),
    before = readyCount();
  running.set(name, server);
  await server.waitUntilReady(name, () => readyCount() > before, LONG);
}

async function deliverAlert(): Promise<void> {
  const guide = Deno.readTextFileSync(
    new URL("../../docs/develop/http.md", import.meta.url),
  );
  const receivers = /```yaml\n([^`]+)/.exec(guide)![1]
    .replace("kq1:8082", `localhost:${restPorts[0]}`).replace("ca.crt", ca);
  Deno.writeTextFileSync(`${work}/alertmanager.password`, PASSWORD);
  Deno.writeTextFileSync(
    `${work}/alertmanager.yml`,
    `route: { receiver: kq, group_wait: 0s }\n${receivers}`,
  );
  const server = new ManagedProcess(
    [
      alertmanager,
      `--config.file=${work}/alertmanager.yml`,
      `--storage.path=${work}/alertmanager`,
      `--web.listen-address=127.0.0.1:${alertPort}`,
      "--cluster.listen-address=",
    ],
    logOf("alertmanager"),
    { NO_PROXY: "*" },
  );
  running.set("alertmanager", server);
  const alert = ["--json", '[{"labels":{"alertname":"DiskFull"}}]'];
  await server.waitUntilReady(
    "Alertmanager",
    async () =>
      (await curl(`http://127.0.0.1:${alertPort}/api/v2/alerts`, ...alert))[
        0
      ] === 200,
  );
  await waitUntil(
    async () => (await kcat("alerts")).size > 0,
    "the alert",
    LONG,
  );
  const [value] = (await kcat("alerts")).values();
  equal(JSON.parse(atob(value)).alerts[0].labels.alertname, "DiskFull");
  await server.end("SIGTERM");
  console.log("ok Alertmanager has delivered an alert");
}

async function writeThroughKills(): Promise<void> {
  Deno.writeTextFileSync(`${modules}/follow.mjs`, FOLLOWER);
  // One at a broker, and one at the separate server.
  const followers = [0, 3].map((index) => {
    const url = `https://localhost:${
      restPorts[index]
    }/topics/bodies/records?decode=none`;
    const name = `follower-${index}`;
    running.set(
      name,
      new ManagedProcess(
        [node, `${modules}/follow.mjs`, url, user],
        logOf(name),
        { NODE_EXTRA_CA_CERTS: ca },
      ),
    );
    return logOf(name);
  });
  for (const { err } of followers) {
    await waitUntil(
      () => Deno.readTextFileSync(err).includes("open\n"),
      "the EventSource to open",
      LONG,
    );
  }
  const sent: { status: number; value: string; place?: string }[] = [];
  let isDone = false;
  const writers = restPorts.map(async (port) => {
    while (!isDone) {
      const body = crypto.getRandomValues(
        new Uint8Array(16 + Math.random() * 20_000),
      );
      Deno.writeFileSync(`${work}/body-${port}`, body);
      const [status, text] = await curl(
        `https://localhost:${port}/topics/bodies?key=${sent.length}`,
        "--data-binary",
        `@${work}/body-${port}`,
      );
      const { partition, offset } = status === 200
        ? JSON.parse(text)
        : { partition: -1, offset: -1 };
      sent.push({
        status,
        value: body.toBase64(),
        place: `${partition}:${offset}`,
      });
      await pause(status === 200 ? 20 : 200);
    }
  });
  try {
    for (let round = 0; round < ROUNDS; round++) {
      for (
        const [index, signal] of [[0, "SIGKILL"], [3, "SIGKILL"], [
          1,
          "SIGKILL",
        ], [0, "SIGTERM"]] as const
      ) {
        await pause(2000);
        await running.get(`server-${index}`)!.end(signal);
        await start(index);
        await kq("wait cluster --healthy");
      }
    }
    await pause(2000);
  } finally {
    isDone = true;
    await Promise.all(writers);
  }
  const stored = await kcat("bodies"), values = new Set(stored.values());
  equal(values.size, stored.size, "a body is stored twice");
  for (const { status, value, place } of sent) {
    if (status === 200) ok(stored.get(place!) === value, `${place} differs`);
    else if (status === 429 || status === 503) {
      ok(!values.has(value), `stored despite ${status}`);
    } else ok(status === 0 || status === 504, `status ${status}`);
  }
  const counts = [...Map.groupBy(sent, ({ status }) => status)]
    .map(([status, all]) => `${all.length} with ${status || "no response"}`);
  console.log(
    `ok kcat finds ${stored.size} bodies; requests: ${counts.join(", ")}`,
  );
  for (const { out, err } of followers) {
    const lines = () => Deno.readTextFileSync(out).split("\n").slice(0, -1);
    await waitUntil(
      () => lines().length >= stored.size,
      "the EventSource",
      LONG,
    );
    const records = lines().map((line) => JSON.parse(line));
    equal(records.length, stored.size);
    deepEqual(
      new Map(
        records.map((
          { partition, offset, value },
        ) => [`${partition}:${offset}`, value.base64]),
      ),
      stored,
    );
    const openCount = Deno.readTextFileSync(err).split("open\n").length - 1;
    ok(openCount > 1);
    console.log(
      `ok an EventSource has each record once, over ${openCount} connections`,
    );
  }
}

await mustRun([
  "cluster",
  "init",
  ...ports.map((port) => `localhost:${port}`),
  "--rest",
  "--out",
  `${work}/site`,
]);
const nodeFolders = [...Deno.readDirSync(`${work}/site/nodes`)].map((
  { name },
) => `${work}/site/nodes/${name}`).sort();
try {
  await Promise.all([0, 1, 2].map(start));
  await kq("user create alertmanager --password-file -", PASSWORD);
  await kq("topic create alerts bodies -p 3");
  for (const topic of ["alerts", "bodies"]) {
    for (const operation of ["write", "read"]) {
      await kq(`acl add alertmanager ${operation} --topic ${topic}`);
    }
  }
  await start(3);
  await deliverAlert();
  await writeThroughKills();
} catch (error) {
  console.error(`The logs are in ${work}`);
  throw error;
} finally {
  await Promise.all(running.values().map((each) => each.end("SIGKILL")));
}
await Deno.remove(work, { recursive: true });
