// Apache Kafka's DelegationTokenCommand, and its ConfigCommand for users and the stores
// of listeners, as a user would type them: compared line by line.

import { runCommand } from "../../../core/testing/fixtures/command_world.ts";
import { kafkaClassPath } from "../../harness/java/apache_kafka.ts";
import { compareTools, toolLines } from "./access_tools.ts";
import { javaConfig } from "./logins_clients.ts";
import { type LoginSite, PASSWORD, type Side } from "./logins_site.ts";

const TOKENS = "org.apache.kafka.tools.DelegationTokenCommand";
const TOPICS = "org.apache.kafka.tools.TopicCommand";
const CONFIGS = "kafka.admin.ConfigCommand";
const BROKER = "--entity-type brokers --entity-name 1";
const STORE = "listener.name.ssl.ssl.keystore.location";

/** Each runs as a user, with the created token, or as an unauthenticated super user. */
const LINES = [
  ["alice", TOKENS, "--create --max-life-time-period -1"],
  ["alice", TOKENS, "--describe"],
  ["bob", TOKENS, "--describe --owner-principal User:alice"],
  ["token", TOPICS, "--list"],
  ["token", TOKENS, "--create --max-life-time-period -1"],
  ["super", TOKENS, "--create --max-life-time-period -1"],
  [
    "bob",
    TOKENS,
    "--create --max-life-time-period -1 --owner-principal User:alice",
  ],
  ["bob", TOKENS, "--renew --renew-time-period -1 --hmac SECRET"],
  ["alice", TOKENS, "--renew --renew-time-period -1 --hmac SECRET"],
  ["alice", TOKENS, "--expire --expiry-time-period -1 --hmac SECRET"],
  ["alice", TOKENS, "--renew --renew-time-period 1000 --hmac SECRET"],
  ["token", TOPICS, "--describe"],
  [
    "super",
    CONFIGS,
    "--alter --user carol --add-config SCRAM-SHA-256=[iterations=8192,password=x]",
  ],
  ["super", CONFIGS, "--describe --user carol"],
  [
    "super",
    CONFIGS,
    `--alter ${BROKER} --add-config ${STORE}=WORK/server.pem,listener.name.ssl.max.connection.creation.rate=500`,
  ],
  ["super", CONFIGS, `--describe ${BROKER}`],
  ["super", CONFIGS, `--alter ${BROKER} --delete-config ${STORE}`],
] as const;

const ID_AND_SECRET = /^([\w-]{22}) +([\w+/]{86}==)/m;

async function resultsOf(site: LoginSite, { addressOf }: Side) {
  const classPath = (await kafkaClassPath())!;
  const reload = await runCommand([
    "broker",
    "reload",
    "-b",
    addressOf("PLAINTEXT"),
  ]);
  const responses = new Map([["kq broker reload", [
    `${reload.exitCode}`,
    reload.stdout,
  ]]]);
  let token = { user: "", password: "" };
  for (const [who, tool, text] of LINES) {
    const protocol = who === "super" ? "PLAINTEXT" : "SASL_SSL";
    const bootstrap = addressOf(protocol);
    const config = javaConfig({
      bootstrap,
      protocol,
      authority: `${site.work}/ca.crt`,
      mechanism: "SCRAM-SHA-512",
      ...who === "token" ? token : { user: who, password: PASSWORD },
    }, site);
    const file = `${site.work}/tool.properties`;
    const lines = Object.entries(config).map((pair) => pair.join("=")).join(
      "\n",
    );
    await Deno.writeTextFile(
      file,
      who === "token" ? lines.replace(";", ' tokenauth="true";') : lines,
    );
    const said = await toolLines(classPath, tool, [
      ...["--bootstrap-server", bootstrap, "--command-config", file],
      ...text.split(" ").map((word) =>
        word.replace("WORK", site.work).replace("SECRET", token.password)
      ),
    ]);
    const [, user, password] = ID_AND_SECRET.exec(said.join("\n")) ?? [];
    if (user !== undefined) token = { user, password };
    responses.set(
      `${who}: ${text}`,
      said.map((line) =>
        line.replace(token.user, "ID").replace(token.password, "SECRET")
          .replace(/\d{4}-\d\d-\d\dT[\d:]+/g, "TIME")
      ).sort(),
    );
  }
  return responses;
}

/** @param sides Apache Kafka, then kq. */
export async function compareLoginTools(
  site: LoginSite,
  sides: readonly Side[],
  progress: (text: string) => void,
) {
  const responses = [];
  for (const side of sides) responses.push(await resultsOf(site, side));
  return compareTools(
    "DelegationTokenCommand and ConfigCommand",
    responses,
    progress,
  );
}
