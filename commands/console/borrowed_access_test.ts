// A server does not lend its credentials to the clients that reach its port.

import { deepStrictEqual, match, ok } from "node:assert/strict";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { until } from "../../core/testing/fixtures/broker_fixture.ts";
import { withThreeNodes } from "../../core/testing/fixtures/three_nodes.ts";
import { askHttp, requestBytes } from "../../core/testing/http_client.ts";
import { run } from "../../core/tools/cli/run.ts";
import { commands } from "../mod.ts";

Deno.test("kq console serves its API only with the token that it prints, and does not log the token", () =>
  withThreeNodes(async ({ world: { host } }) => {
    const process = new FakeProcess();
    const ended = run(["console", "-b", "n1:9092"], {
      host,
      process,
      table: commands,
    });
    await until(host, () => process.stderr.includes("console on"));
    const [, token] = /^http:\/\/127.0.0.1:9404\/#token=(\w{64})\n$/
      .exec(process.stdout)!;
    const statusOf = async (line: string, authorization: string) => {
      const io = await host.net.connect({ host: "127.0.0.1", port: 9404 });
      const headers = { authorization, connection: "close" };
      return (await askHttp(io, requestBytes(line, headers))).status;
    };
    deepStrictEqual([
      await statusOf("POST /api/run", ""),
      await statusOf("GET /api/session", "Bearer"),
      await statusOf("GET /api/session", `Bearer ${"0".repeat(64)}`),
      await statusOf("GET /api/session", `Bearer ${token}`),
    ], [401, 401, 401, 200]);
    process.signal("SIGTERM");
    await ended;
    ok(!process.stderr.includes(token), process.stderr);
  }));

Deno.test("a server whose clients cannot log in does not start with credentials", () =>
  withThreeNodes(async ({ kq }) => {
    const certificate =
      "-X security.protocol=SSL -X ssl.key.location=admin.key";
    const cases = [
      [`sql server ${certificate}`, "client certificate"],
      [`registry start ${certificate}`, "client certificate"],
      [
        "sql server --schema-registry http://a:b@registry",
        "schema registry password",
      ],
    ];
    for (const [line, credentials] of cases) {
      const { stderr } = await kq(line, { exitCode: 2 });
      match(
        stderr,
        new RegExp(`its ${credentials} without a login: .*--anonymous`),
      );
    }
    // The client ignores white space around the protocol, so the server must ask for logins.
    const padded = "sql server -X security.protocol=\tSASL_SSL";
    match((await kq(padded, { exitCode: 2 })).stderr, /or --anonymous/);
  }));
