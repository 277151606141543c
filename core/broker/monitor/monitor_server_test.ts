import { deepEqual, equal, match } from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { loadBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import { openEmbeddedCoordinator } from "../../ensemble/embedded.ts";
import { HostError } from "../../platform/host/host.ts";
import {
  askHttp,
  type Heard,
  requestBytes,
} from "../../testing/http_client.ts";
import { simHost } from "../../testing/sim/host.ts";
import { startBroker } from "../lifecycle/server.ts";
import "./guarded_routes.ts";

type Ask = (...request: Parameters<typeof requestBytes>) => Promise<Heard>;

const PAGE = {
  "/page.js": {
    type: "text/javascript",
    gzipped: gzipSync("page").toString("base64"),
  },
};

/** @param early Runs while the broker waits for its coordinator. */
async function withBroker(
  keys: readonly string[],
  use: (ask: Ask, session: object) => Promise<void>,
  early?: (ask: Ask) => Promise<void>,
) {
  const sim = simHost(7);
  const { host } = sim;
  const ask: Ask = async (...request) =>
    await askHttp(
      await host.net.connect({ host: "127.0.0.1", port: 9404 }),
      requestBytes(...request),
    );
  const { config, texts } = loadBrokerConfig({
    overrides: keys,
    fallbacks: new Map([["log.dirs", "/logs"], [
      "http.listeners",
      "127.0.0.1:9404",
    ]]),
  });
  await sim.run(async () => {
    const coordinator = await openEmbeddedCoordinator(host, "/coordinator");
    const session = await coordinator.connect();
    const broker = await startBroker({
      host,
      config,
      overrides: texts,
      logger: () => {},
      connectZnodes: async () => {
        await early?.(ask);
        return session;
      },
      forConsole: {
        page: () => Promise.resolve(PAGE),
        startAnother: () => {
          throw new HostError("other", "No process can start");
        },
      },
    });
    await use(ask, session);
    equal(await broker.shutdown(), true);
    await coordinator.close();
  });
}

async function expectStatus(
  ask: Ask,
  status: number,
  lines: readonly string[],
  headers = {},
) {
  for (const line of lines) {
    equal(
      (await ask(line, headers)).status,
      status,
      `${line} ${JSON.stringify(headers)}`,
    );
  }
}

const GUARDED = ["GET /page.js", "GET /api/session", "GET /jolokia/version"];

Deno.test("a broker is live from its start, and reports why it is not ready", () =>
  withBroker([], async (ask) => {
    await expectStatus(ask, 200, ["GET /livez", "GET /readyz"], {
      Host: "pod.example",
    });
    await expectStatus(ask, 405, [
      "POST /readyz",
      "POST /metrics",
      "GET /api/run",
    ]);
  }, async (ask) => {
    await expectStatus(ask, 200, ["GET /livez"]);
    await expectStatus(ask, 503, ["GET /readyz", "GET /metrics"]);
    match((await ask("GET /readyz")).body, /waiting for its coordinator/);
  }));

Deno.test("a broker is not ready while its session may have expired", () =>
  withBroker([], async (ask, session) => {
    for (
      const [value, said] of [[-1, /has been unreachable/], [
        Infinity,
        /^ready/,
      ]] as const
    ) {
      Object.defineProperty(session, "livesUntilMs", {
        value,
        configurable: true,
      });
      match((await ask("GET /readyz")).body, said);
    }
  }));

Deno.test("foreign hosts, other origins and outside paths are rejected", () =>
  withBroker([
    "http.host.names=Proxy.example",
    "advertised.listeners=PLAINTEXT://b1.example:9092",
  ], async (ask) => {
    const all = [...GUARDED, "GET /metrics"];
    for (
      const Host of [
        "127.0.0.1:1",
        "[::1]:9404",
        "LOCALHOST",
        "b1.example:9404",
        "proxy.example",
      ]
    ) {
      await expectStatus(ask, 200, all, { Host, Origin: `http://${Host}` });
    }
    for (
      const headers of [
        ...[
          "other.example",
          "127.0.0.1.example",
          "localhost:1@other.example",
          "",
        ].map((Host) => ({ Host })),
        ...["http://other.example", "http://localhost:3000", "null"].map((
          Origin,
        ) => ({ Origin })),
        { "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "script" },
      ]
    ) await expectStatus(ask, 403, [...all, "POST /api/run"], headers);
    await expectStatus(ask, 200, all, {
      "Sec-Fetch-Site": "cross-site",
      "Sec-Fetch-Dest": "document",
    });
    await expectStatus(
      ask,
      404,
      [
        "/../logs/meta.properties",
        "/%2e%2e/page.js",
        "//page.js",
        "/api/../page.js",
      ].map((path) => `GET ${path}`),
    );
    const { head, body } = await ask("GET /page.js");
    match(head, /Content-Security-Policy: default-src 'self'/);
    equal(body, "page");
  }));

Deno.test("the console accepts only the calls that its page makes, and only reads", () =>
  withBroker([], async (ask) => {
    for (
      const [call, expected] of [
        [null, 400],
        [{ command: "consume", args: [1] }, 400],
        [{ command: "topic delete" }, 403],
        [{ command: "consume", flags: { group: "g" } }, 403],
        [{ command: "consume", flags: { grep: true } }, 403],
        [{ command: "topic list", flags: { X: "client.id=a" } }, 403],
        [{ command: "offset reset", flags: { execute: true } }, 403],
        [{ command: "offset reset", flags: { execute: "true" } }, 403],
        // Allowed, and fails only because there is no runner process.
        [{ command: "offset reset", flags: { execute: false } }, 503],
      ]
    ) {
      const { status } = await ask(
        "POST /api/run",
        { "x-kq": "1" },
        JSON.stringify(call),
      );
      deepEqual([call, status], [call, expected]);
    }
  }));

Deno.test("an open port serves only metrics and health", () =>
  withBroker(
    ["http.listeners=0.0.0.0:9404", "http.metrics.open=true"],
    async (ask) => {
      await expectStatus(ask, 200, ["GET /metrics", "GET /readyz"], {
        Host: "any.example",
      });
      await expectStatus(ask, 403, [...GUARDED, "POST /api/run"]);
    },
  ));

Deno.test("http.console=off leaves the metrics", () =>
  withBroker(["http.console=off"], async (ask) => {
    await expectStatus(ask, 200, ["GET /metrics"]);
    await expectStatus(ask, 404, ["GET /page.js", "POST /api/run"]);
  }));
