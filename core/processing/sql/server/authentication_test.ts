// Requests that stay open end within a minute after their password stops being valid.

import { doesNotMatch, equal, match, ok } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { MINUTE_MS } from "../../../platform/base/units.ts";
import { sleep } from "../../../platform/host/host.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  SimSqlServer,
  withSqlBroker,
} from "../../../testing/fixtures/sim_sql_server.ts";
import { Logins } from "./authentication.ts";

Deno.test("a password change ends every open request, and an outage ends none", () =>
  withSqlBroker(1, async (world) => {
    const { clock } = world.zk.host;
    const server = await new SimSqlServer(world).start();
    await server.run(
      "CREATE STREAM s (a VARCHAR) WITH (kafka_topic='s', value_format='JSON', partitions=1);",
    );
    let failure: Error | null = null;
    // As with a real cluster, only a new connection notices the failure.
    const logins = new Logins(() => {
      const own = failure;
      return new Proxy(server.topics, {
        get: (topics, name: "list" | "close") =>
          name === "close"
            ? () => Promise.resolve()
            : name === "list" && own !== null
            ? () => Promise.reject(own)
            : topics[name].bind(topics),
      });
    }, clock);
    const routes = server.routesWith(logins);
    const open = (
      method: string,
      path: string,
      json: object,
      staysOpen = false,
    ) => {
      const response = { path, text: "", hasEnded: false };
      void routes.respond({
        method,
        path,
        query: `${new URLSearchParams({ request: JSON.stringify(json) })}`,
        header: (name) =>
          name === "authorization" ? `Basic ${btoa("alice:one")}` : null,
        body: (async function* () {
          yield encodeUtf8(`${JSON.stringify(json)}\n`);
          if (staysOpen) await new Promise(() => {});
        })(),
        gone: new AbortController().signal,
        begin() {},
        write: (text) => Promise.resolve(void (response.text += text)),
        end: () => void (response.hasEnded = true),
      });
      return response;
    };
    const sql = "SELECT * FROM s EMIT CHANGES;";
    const readers = [
      open("POST", "/query", { ksql: sql }),
      open("POST", "/query-stream", { sql }),
      open("WS", "/ws/query", { ksql: sql }),
      open("POST", "/query", { ksql: "PRINT s;" }),
    ];
    const all = [
      ...readers,
      open("POST", "/inserts-stream", { target: "s" }, true),
      open("POST", "/ksql", { ksql: "ASSERT TOPIC absent TIMEOUT 1 HOUR;" }),
      open("POST", "/ksql", { ksql: "DROP STREAM s;" }, true),
    ];

    await sleep(clock, MINUTE_MS);
    failure = new KafkaError("REQUEST_TIMED_OUT");
    await sleep(clock, MINUTE_MS);
    await server.run("INSERT INTO s (a) VALUES ('in time');");
    await sleep(clock, 5000);
    for (const { text } of readers) match(text, /in time/);
    for (const { hasEnded, path } of all) equal(hasEnded, false, path);

    failure = new KafkaError("SASL_AUTHENTICATION_FAILED");
    await sleep(clock, MINUTE_MS);
    await server.run("INSERT INTO s (a) VALUES ('too late');");
    await sleep(clock, 5000);
    for (const { path, text, hasEnded } of all) {
      ok(hasEnded, path);
      match(text, /its user was deleted or has a new password/);
      doesNotMatch(text, /too late|Query Completed/);
    }
    await logins.close();
    await server.close();
  }));
