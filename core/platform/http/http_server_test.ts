import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../base/bytes.ts";
import { type Connection, sleep } from "../host/host.ts";
import { askHttp, requestBytes } from "../../testing/http_client.ts";
import { simHost } from "../../testing/sim/host.ts";
import { jsonReply, plainReply } from "./http_reply.ts";
import { type HttpRoute, startHttpServer } from "./http_server.ts";

interface Scene {
  connect(): Promise<Connection>;
  wait(delayMs: number): Promise<void>;
  readonly faults: unknown[];
}

async function serving(route: HttpRoute, use: (scene: Scene) => Promise<void>) {
  const sim = simHost(3);
  const address = { host: "127.0.0.1", port: 9404 };
  const faults: unknown[] = [];
  await sim.run(async () => {
    const server = await startHttpServer(sim.host, address, route, {
      onFault: (error) => faults.push(error),
    });
    await use({
      connect: () => sim.host.net.connect(address),
      wait: (delayMs) => sleep(sim.host.clock, delayMs),
      faults,
    });
    server.close();
  });
}

const echo: HttpRoute = ({ method, path, query, headers, body }) =>
  Promise.resolve(
    jsonReply(200, [
      method,
      path,
      query.get("q"),
      headers.get("x-a"),
      decodeUtf8(body),
    ]),
  );

Deno.test("a route gets all of a request, wherever it is split", () =>
  serving(echo, async ({ connect, wait }) => {
    const bytes = requestBytes("POST /a%20b?q=%C3%A4", {
      "X-A": " 1",
      "x-a": "2",
    }, "kö\r\n\r\nrper");
    for (let cut = 1; cut < bytes.length; cut++) {
      const io = await connect();
      await io.write(bytes.subarray(0, cut));
      await wait(50);
      const { body } = await askHttp(io, bytes.subarray(cut));
      deepEqual(JSON.parse(body), [
        "POST",
        "/a%20b",
        "ä",
        "1, 2",
        "kö\r\n\r\nrper",
      ]);
    }
    const { status, body } = await askHttp(
      await connect(),
      requestBytes("HEAD /"),
    );
    deepEqual([status, body], [200, ""]);
  }));

Deno.test("a malformed or oversized request is rejected", () =>
  serving(echo, async ({ connect }) => {
    for (
      const [bytes, status] of [
        [encodeUtf8("\r\n\r\n"), 400],
        [requestBytes("GET nowhere"), 400],
        [requestBytes("GET /", { "two words": "x" }), 400],
        [requestBytes("POST /", { "Content-Length": "-1" }), 400],
        [requestBytes("POST /", { "content-length": "1" }), 400],
        [requestBytes("POST /", { "Transfer-Encoding": "chunked" }), 411],
        [requestBytes("POST /", { "Content-Length": "9999999999999" }), 413],
        [encodeUtf8("x".repeat(8192)), 431],
      ] as const
    ) {
      equal(
        (await askHttp(await connect(), bytes)).status,
        status,
        decodeUtf8(bytes),
      );
    }
  }));

Deno.test("a streamed response ends cleanly only if it is complete", () => {
  async function* pieces(fails: boolean) {
    yield* ["ä", "", encodeUtf8("b")];
    if (fails) throw new Error("late");
  }
  const route: HttpRoute = ({ path }) =>
    path === "/early" ? Promise.reject(new Error("early")) : Promise.resolve({
      status: 200,
      type: "text/plain",
      body: pieces(path === "/late"),
    });
  return serving(route, async ({ connect, faults }) => {
    equal(
      (await askHttp(await connect(), requestBytes("GET /early"))).status,
      500,
    );
    await rejects(
      askHttp(await connect(), requestBytes("GET /late")),
      /cut short/,
    );
    match(faults.join(), /early.*late/);
    equal((await askHttp(await connect(), requestBytes("GET /"))).body, "äb");
    equal(
      (await askHttp(await connect(), encodeUtf8("GET / HTTP/1.0\r\n\r\n")))
        .body,
      "äb",
    );
  });
});

Deno.test("clients that never read cause no further work, and block no other client", () => {
  let [madeCount, openCount] = [0, 0];
  async function* endless() {
    try {
      for (openCount++;; madeCount++) yield new Uint8Array(65_536);
    } finally {
      openCount--;
    }
  }
  const route: HttpRoute = ({ path }) =>
    Promise.resolve(
      path === "/livez"
        ? plainReply(200, "alive")
        : { status: 200, type: "text/plain", body: endless() },
    );
  return serving(route, async ({ connect, wait }) => {
    for (let count = 0; count < 70; count++) {
      await (await connect()).write(requestBytes("GET /"));
    }
    await wait(2000);
    const untilFull = madeCount;
    ok(openCount > 0 && openCount <= 64, `${openCount}`);
    equal(
      (await askHttp(await connect(), requestBytes("GET /livez"))).body,
      "alive\n",
    );
    await wait(11_000);
    deepEqual([madeCount, openCount], [untilFull, 0]);
  });
});
