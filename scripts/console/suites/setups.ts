// The console with an identity provider, behind a proxy, with an external registry, and for Apache Kafka.

import { equal, match } from "node:assert/strict";
import { createServer, request } from "node:http";
import {
  oauthSettings,
  PASSWORDS,
  startSecuredConsole,
  tokenIssuer,
} from "../../../core/testing/fixtures/secured_console.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { RunningKq } from "../../../core/testing/running_kq.ts";
import { startKafka } from "../../harness/brokers/single_broker.ts";
import type { Tab } from "../browser.ts";
import { LoneBroker } from "../outages.ts";
import { agedSetting, agedSkip } from "./changes.ts";
import {
  AVRO,
  button,
  type Kq,
  kqWith,
  recordCount,
  type Scene,
  type Stage,
} from "./scene.ts";

/** Forwards the path `/kq/` to a port, with the browser's Host header. */
function startProxy({ ending }: Stage, port: number): string {
  const own = freePorts();
  const server = createServer((incoming, outgoing) => {
    const { method, headers, url } = incoming;
    const path = url!.replace(/^\/kq\//, "/");
    if (path === url) return outgoing.writeHead(404).end();
    const forwarded = request(
      { host: "127.0.0.1", port, method, headers, path, agent: false },
      (response) =>
        response.pipe(
          outgoing.writeHead(response.statusCode!, response.headers),
        ),
    );
    forwarded.on("error", () => outgoing.destroy());
    outgoing.on("close", () => forwarded.destroy());
    incoming.pipe(forwarded);
  }).listen(own, "127.0.0.1");
  ending.defer(() => void server.close().closeAllConnections());
  // Chromium resolves every name below localhost to the loopback address.
  return `http://console.localhost:${own}/kq/`;
}

/** Starts `kq console --write`, and opens it in these tabs. */
async function openConsole(
  { executable, ending }: Stage,
  tabs: readonly Tab[],
  ...flags: string[]
): Promise<void> {
  const running = new RunningKq(
    ["console", "--write", `--port=${freePorts()}`, ...flags],
    executable,
  );
  ending.defer(async () => void await running.stop());
  const [url] = await running.until(/\S+#token=\w{64}/);
  for (const { page } of tabs) {
    await page.goto(url);
    await page.getByText("can change things").waitFor();
  }
}

async function secured(stage: Stage) {
  const folder = await Deno.makeTempDir({ dir: stage.folder });
  const issue = tokenIssuer(folder);
  const started = await startSecuredConsole(folder, [
    ...oauthSettings(folder),
    "http.console=write",
    "http.host.names=console.localhost",
  ], stage.executable);
  stage.ending.defer(async () => void await started.broker.stop());
  return { ...started, issue };
}

async function oauthLogin(stage: Stage): Promise<void> {
  const { tab } = stage;
  const { httpsPort, issue } = await secured(stage);
  await tab.page.goto(`https://127.0.0.1:${httpsPort}/#/messages?topic=orders`);
  await tab.field("By").selectOption("token");
  await tab.submit("Log in", { Token: issue(-600) });
  await tab.page.getByText("The token is not accepted").waitFor();
  await tab.submit("Log in", { Token: ` ${issue(10)} ` });
  await tab.page.getByText("alice at broker").waitFor();
  await tab.sees("Records", "an order");
  await tab.submit("Search", { Topic: "salaries" });
  await tab.sees("Records", /No permission/i);
  await tab.go("overview");
  await tab.page.getByText("Your session has ended").waitFor();
}

async function behindProxy(stage: Stage): Promise<void> {
  const { tab } = stage;
  const { localPort, kq } = await secured(stage);
  await tab.page.goto(startProxy(stage, localPort));
  await tab.submit("Log in", { User: "admin", Password: PASSWORDS.admin });
  await tab.sees("Health", "Healthy1 of 1 broker");
  await tab.go("topics?name=orders&tab=Settings");
  await tab.submit("Preview the change", {
    Setting: "retention.ms",
    "New value": "30d",
  });
  await tab.submit("Save");
  await tab.sees("Configuration", "30 days");
  await tab.go("messages?topic=orders&from=live");
  await tab.repeatsUntil("Records", "new", () => kq("produce orders", "new\n"));
  await tab.submit("Log out");
  await button(tab, "Log in").waitFor();
}

async function externalRegistry(stage: Stage): Promise<void> {
  const { tab, executable, folder, ending } = stage;
  const [data, schemas] = ["data", "schemas"].map((name) =>
    new LoneBroker(executable, `${folder}/${name}`)
  );
  for (const broker of [data, schemas]) {
    ending.defer(() => broker.stop());
    await broker.start();
  }
  const address = `127.0.0.1:${freePorts()}`;
  const registry = new RunningKq(
    ["registry", "start", "--listen", address, "-b", schemas.address],
    executable,
  );
  ending.defer(async () => void await registry.stop().catch(() => {}));
  await registry.until(/ready/);
  const flag = `--schema-registry=http://${address}`;
  const kq = kqWith("-b", data.address);
  await kq("topic create bills");
  await openConsole(stage, [tab], "-b", data.address, flag);
  await tab.go("schemas");
  await tab.submit("Register", { Subject: "bills-value", Schema: AVRO });
  await tab.sees("Subjects", "bills-value", flag.replace("=", " "));
  await tab.go("topics?name=bills&tab=Produce");
  await tab.submit("Produce", { Value: '{"total":7}' });
  await tab.sees("Produce a record", "1 record sent");
  await tab.go("messages?topic=bills&where=value.total+>+5");
  await tab.sees("Records", '{"total":7}');
  equal(await kq("consume bills --until-end -f %v{hex}"), "00000000010e");
  equal(await kq("topic list --internal -o name"), "bills\n");
  await registry.stop();
  await tab.go("topics?name=bills&tab=Produce");
  await tab.sees("Produce a record", "the registry could not be read");
}

export function setups(stage: Stage): Promise<void> {
  return stage.steps(stage, [oauthLogin, behindProxy, externalRegistry]);
}

async function screens({ tab, kq }: Scene): Promise<void> {
  await kq("topic create notes");
  await kq("produce notes", "note\n");
  await tab.go("overview");
  await tab.sees("Health", "Healthy1 of 1 broker reached");
  await tab.go("brokers");
  await tab.sees("Load", "1controller", "Only kq brokers report");
  await tab.go("messages?topic=notes");
  await tab.sees("Records", "Found 1 in 1 record");
  await tab.go("topics?name=notes&tab=Purge+or+delete");
  await tab.submit("Preview the deletion", {
    "Type the topic's name": "notes",
  });
  await tab.sees("Delete the topic", "this cluster has no trash");
  await tab.submit("Delete the topic");
  await tab.sees("Delete the topic", /Deleted notes\.(?! It)/);
}

async function overlappingRedrives({ kq }: { kq: Kq }): Promise<void> {
  await kq("topic create dlq back");
  await kq("produce dlq", "letter\n".repeat(1500));
  const line = "queue redrive dlq --to back --any-record";
  await Promise.all([kq(line), kq(line), kq(line)]);
  equal(await recordCount(kq, "back"), 1500);
  match(await kq("offset export kq-redrive"), /^dlq,0,1500$/m);
}

export async function kafka(stage: Stage): Promise<void> {
  const { tab, other, folder, ending, steps } = stage;
  const port = freePorts(2);
  const broker = await startKafka({ work: folder, port, settings: {} });
  ending.defer(async () => void await broker.stop());
  const connection = ["-b", `127.0.0.1:${port}`];
  await openConsole(stage, [tab, other], ...connection);
  await steps<Scene>({ tab, other, kq: kqWith(...connection) }, [
    screens,
    agedSkip,
    agedSetting,
    overlappingRedrives,
  ]);
}
