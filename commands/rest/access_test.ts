// The REST server on a secured cluster: users, ACLs, quotas, and the end of a stream.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { basic, RestClient } from "../../core/testing/fixtures/rest_client.ts";
import {
  oauthSettings,
  PASSWORDS,
  startSecuredConsole,
  tokenIssuer,
} from "../../core/testing/fixtures/secured_console.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { RunningKq } from "../../core/testing/running_kq.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";

Deno.test("the REST server of a secured cluster", async ({ step }) => {
  const folder = await Deno.makeTempDir({ prefix: "kq-test-" });
  const port = freePorts(2), issue = tokenIssuer(folder);
  const { broker, kq, asAdmin } = await startSecuredConsole(folder, [
    ...oauthSettings(folder),
    `rest.listeners=https://127.0.0.1:${port}`,
    "schema.registry.writers=User:ci",
  ]);
  const server = new RunningKq([
    ...`rest start --listen 127.0.0.1:${
      port + 1
    } --keystore ${folder}/server.pem --user-mechanism SCRAM-SHA-512`.split(
      " ",
    ),
    ...asAdmin,
  ]);
  using http = Deno.createHttpClient({
    caCerts: [Deno.readTextFileSync(`${folder}/ca.crt`)],
  });
  /** At the broker, and at the separate server. */
  const clients = (headers: Record<string, string>) =>
    [port, port + 1].map((at) =>
      new RestClient(`https://127.0.0.1:${at}`, headers, http)
    );
  const alice = clients(basic("alice", PASSWORDS.alice));
  const until = (status: number, send: () => Promise<{ status: number }>) =>
    waitUntil(async () => (await send()).status === status, `status ${status}`);
  /** Opens a stream, runs `revoke`, and returns the error that ends the stream. */
  const endOf = async (client: RestClient, revoke: () => Promise<unknown>) => {
    const events = client.events("/topics/orders/records?from=latest");
    await events.next();
    await revoke();
    const rest = await Array.fromAsync(events);
    deepEqual(rest.map(({ event }) => event), ["error"]);
    return Number(`${rest[0].data.error_code}`.slice(0, 3));
  };
  try {
    await server.until(/ready on/);
    await step("needs a valid password or token", async () => {
      const unsigned = issue(60).replace(/[^.]*$/, "");
      for (
        const headers of [{}, basic("alice", "wrong"), {
          authorization: `Bearer ${issue(-600)}`,
        }, { authorization: `Bearer ${unsigned}` }]
      ) {
        for (const client of clients(headers)) {
          const { status, headers } = await client.post("/topics/orders", "x");
          equal(status, 401);
          match(headers.get("www-authenticate")!, /^Basic/);
          equal((await client.get("/livez")).status, 200);
        }
      }
      for (
        const client of [
          ...alice,
          ...clients({ authorization: `Bearer ${issue(600)}` }),
        ]
      ) {
        equal(
          (await client.get("/topics/orders/records")).json.records[0].value,
          "an order",
        );
        equal((await client.get("/topics/salaries/records")).status, 403);
        deepEqual((await client.get("/topics")).json, ["orders"]);
      }
    });
    await step(
      "writes and registers schemas only with permission",
      async () => {
        const withSchema = { value_schema: '"int"', records: [{ value: 1 }] };
        for (const client of alice) {
          equal((await client.post("/topics/orders", "x")).status, 403);
          equal(
            (await client.proxy("/topics/orders", "avro", withSchema)).status,
            403,
          );
        }
        await kq("topic create inbox");
        await kq("acl add alice write --topic inbox");
        for (const client of alice) {
          await until(200, () => client.post("/topics/inbox", "x"));
        }
        match(
          (await alice[0].proxy("/topics/inbox", "avro", withSchema)).json
            .message,
          /schema.registry.writers/,
        );
        const [admin] = clients(basic("admin", PASSWORDS.admin));
        equal(
          (await admin.proxy("/topics/inbox", "avro", withSchema)).status,
          200,
        );
        equal(
          (await alice[0].proxy("/topics/inbox", "avro", withSchema)).status,
          200,
        );
      },
    );
    await step("a stream ends with its ACL or its token", async () => {
      for (const client of alice) {
        equal(
          await endOf(
            client,
            () => kq("acl remove alice read --topic orders --yes"),
          ),
          403,
        );
        await kq("acl add alice read --topic orders");
        await until(200, () => client.get("/topics/orders/records"));
      }
      const [client] = clients({ authorization: `Bearer ${issue(2)}` });
      equal(
        await endOf(client, async () => {
          await until(401, () => client.get("/"));
          await kq("produce orders", "too late\n");
        }),
        401,
      );
    });
    await step("a user over a quota gets 429, and when to retry", async () => {
      await kq("quota set --user alice produce=1KB consume=1KB");
      const body = "x".repeat(200_000);
      for (const client of alice) {
        await until(429, () => client.post("/topics/inbox?encode=none", body));
        const { headers } = await client.post("/topics/inbox?encode=none", "x");
        ok(Number(headers.get("retry-after")) > 1);
      }
      await kq("produce orders", `${body}\n`);
      await until(429, () => alice[0].get("/topics/orders/records?timeout=0"));
    });
  } finally {
    await server.stop();
    await broker.stop();
    await Deno.remove(folder, { recursive: true });
  }
});
