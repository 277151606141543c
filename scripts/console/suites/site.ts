// The three nodes of `kq cluster init`, with TLS, SCRAM and ACLs.

import { equal, ok } from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { RunningKq } from "../../../core/testing/running_kq.ts";
import type { Tab } from "../browser.ts";
import { button, kqWith, type Scene, type Stage } from "./scene.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { startApplication } from "../../../core/testing/scenarios/lag/application.ts";

interface SiteScene extends Scene {
  readonly url: string;
  readonly password: string;
  readonly nodes: readonly RunningKq[];
  /** Starts a stopped node, by its index in `nodes`. */
  restart(index: number): Promise<void>;
  /** The administrator's client settings. */
  readonly settings: Readonly<Record<string, string>>;
}

async function logIn(
  tab: Tab,
  url: string,
  user: string,
  password: string,
): Promise<void> {
  await tab.page.goto(url);
  await tab.submit("Log in", { User: user, Password: password });
  await button(tab, "Log out").waitFor();
}

async function narrowAcls({ other, kq, url }: SiteScene): Promise<void> {
  await kq("topic create salaries");
  await kq("offset seek shipping orders 0 --execute");
  await kq("user create clerk --password-file -", "of-clerk ");
  await kq("acl add clerk read --topic orders");
  await kq("acl add clerk describe --group shipping");
  await logIn(other, url, " clerk ", "of-clerk ");
  await other.sees("Health", "No problem in the topics that you may see");
  await other.go("messages?topic=orders&text=order");
  await other.sees("Records", "Found 9 in 9 records");
  await other.page.getByRole("cell", { name: "order" }).first().click();
  await other.submit("Resend", { "To topic": "salaries" });
  await other.sees("Resend this record", /No permission|not authorized/i);
  await other.go("groups?name=shipping");
  await other.field("Move").selectOption("to-latest");
  await other.submit("Preview");
  await other.sees("Reset offsets", /permission|authoriz/i);
  equal(await other.page.getByRole("button", { name: /^Reset / }).count(), 0);
  await other.go("access");
  await other.submit("Add ACL", { Principal: "clerk", "Resource name": "x" });
  await other.sees("Add or remove an ACL", /Alter/);
  const denial = await other.card("Add or remove an ACL").innerText();
  ok(!denial.includes("to see this"), denial);
  await other.submit("Log out");
}

async function ownPassword({ other, kq, url }: SiteScene): Promise<void> {
  await kq("user create ops --password-file -", "of-ops");
  await kq("acl add ops alter describe --cluster");
  await logIn(other, url, "ops", "of-ops");
  await other.go("access");
  await other.field("Action").selectOption("rotate");
  await other.submit("Rotate password", {
    "User name": "ops",
    "Type the name again": "ops",
  });
  await other.card("New passwords").waitFor();
  await other.go("overview");
  await other.page.getByText("Your session has ended").waitFor();
  await other.picture("own-password");
  const password = await other.card("New passwords").locator("code")
    .innerText();
  await other.submit("Log in", { User: "ops", Password: password });
  await button(other, "Log out").waitFor();
  await other.submit("I have saved it");
  await other.card("New passwords").waitFor({ state: "detached" });
  await other.submit("Log out");
}

async function logOut(
  { other, url, password, nodes }: SiteScene,
): Promise<void> {
  await logIn(other, url, "admin", password);
  await other.page.evaluate("document.body.style.fontSize = '28px'");
  const { x, width } = (await button(other, "Log out").boundingBox())!;
  ok(x + width <= 1280, "With large text, Log out is on the screen");
  nodes[0].signal("SIGSTOP");
  try {
    await other.submit("Log out");
    await other.page.getByRole("heading", { name: "Log in" }).waitFor();
    equal(await other.page.evaluate("sessionStorage.length"), 0);
  } finally {
    nodes[0].signal("SIGCONT");
  }
}

async function stuckGroup({ tab, kq, settings }: SiteScene): Promise<void> {
  await kq("offset seek billing orders 1 --execute");
  // Each member ends without a commit, as it would after a record that it cannot process.
  for (let count = 0; count < 3; count++) {
    const stop = startApplication(denoHost(), "uncommitted", {
      ...settings,
      "group.id": "billing",
    }, { topic: "orders" });
    await setTimeout(18_000);
    await stop();
  }
  await tab.go("overview");
  await tab.sees("Health", "Healthy3 of 3 brokers", "Group billing is stuck");
}

async function oneNodeDown({ tab, nodes }: SiteScene): Promise<void> {
  await nodes[2].stop("SIGKILL");
  await tab.go("overview");
  await tab.sees("Health", "Degraded", "2 of 3 brokers", "Broker 3 is offline");
  await tab.go("brokers?name=3");
  await tab.sees(
    "Offline",
    /At \d{4}-.*, broker-\w+: \w/,
    "kq broker remove 3",
  );
  await tab.picture("broker-offline");
}

async function recovery({ tab, nodes, restart }: SiteScene): Promise<void> {
  await restart(2);
  await tab.go("overview");
  await tab.sees("Health", "Healthy3 of 3 brokers");
  nodes[2].signal("SIGSTOP");
  await tab.sees("Health", "Degraded").finally(() =>
    nodes[2].signal("SIGCONT")
  );
  await tab.sees("Health", "Healthy3 of 3 brokers");
  equal(await tab.card("Health").getByText(/not responding|tunnel/).count(), 0);
  await tab.sees("Latest cluster events", /broker-crashed.*broker 3/);
}

async function twoNodesDown({ tab, nodes, restart }: SiteScene): Promise<void> {
  await nodes[2].stop();
  await tab.go("brokers?name=3");
  await tab.sees("Offline", "it shut down");
  await restart(2);
  await Promise.all([nodes[1].stop("SIGKILL"), nodes[2].stop("SIGKILL")]);
  await setTimeout(60_000);
  await tab.go("overview");
  await tab.sees("Health", "Unavailable1 of 3 brokers reached");
  await tab.page.locator(".verdict.bad").waitFor();
  await tab.picture("no-quorum");
  await tab.go("brokers");
  await tab.sees("Load", /1(up|controller).*2not responding.*3not responding/);
  equal(await tab.page.getByText(/Broker 1: not responding/).count(), 0);
  await tab.picture("no-quorum-brokers");
  await tab.go("brokers?name=3");
  await tab.sees("Offline", /broker-unreachable|why it stopped is unknown/);
  equal(await tab.page.getByText("it shut down").count(), 0);
}

export async function site(
  { executable, folder, ending, tab, other, steps }: Stage,
): Promise<void> {
  const ports = [freePorts(3), freePorts(3), freePorts(3)];
  const path = `${folder}/site`;
  await kqWith()(
    `cluster init ${
      ports.map((port) => `localhost:${port}`).join(" ")
    } --out ${path}`,
  );
  const run = (words: readonly string[]): RunningKq => {
    const running = new RunningKq(words, executable);
    // A step may have stopped it.
    ending.defer(async () =>
      void await running.stop("SIGKILL").catch(() => {})
    );
    return running;
  };
  const start = (port: number): RunningKq =>
    run([
      "broker",
      "start",
      `${path}/nodes/localhost-${port}/server.properties`,
      "--override=http.console=write",
    ]);
  const nodes = ports.map(start);
  await Promise.all(nodes.map((node) => node.until(/ready on/)));
  const connection = `--command-config=${path}/admin.properties`;
  const kq = kqWith(connection, "--timeout=2m");
  await kq("wait cluster --nodes 3 --healthy");
  await kq("topic create orders");
  await kq("produce orders", "order\n".repeat(9));
  const url = `https://localhost:${ports[0] + 2}/`;
  const password = (await Deno.readTextFile(`${path}/admin.password`)).trim();
  await logIn(tab, url, "admin", password);
  const settings = {
    "bootstrap.servers": `localhost:${ports[0]}`,
    "security.protocol": "SASL_SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": `${path}/ca.crt`,
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": "admin",
    "sasl.password": password,
  };
  const restart = async (index: number): Promise<void> => {
    nodes[index] = start(ports[index]);
    await nodes[index].until(/ready on/);
    await kq("wait cluster --nodes 3 --healthy");
  };
  await steps<SiteScene>({
    tab,
    other,
    kq,
    url,
    password,
    nodes,
    restart,
    settings,
  }, [
    narrowAcls,
    ownPassword,
    logOut,
    stuckGroup,
    oneNodeDown,
    recovery,
    twoNodesDown,
  ]);
}
