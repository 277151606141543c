import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { encodeBase64, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { Call } from "../../core/platform/base/command_call.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { askHttp, requestBytes } from "../../core/testing/http_client.ts";
import {
  oauthSettings,
  PASSWORDS,
  startSecuredConsole,
  tokenIssuer,
} from "../../core/testing/fixtures/secured_console.ts";

type Lines = Record<string, string>;

const basic = (pair: string) => ({
  Authorization: `Basic ${encodeBase64(encodeUtf8(pair))}`,
});
const ALICE = basic(`alice:${PASSWORDS.alice}`);
const ADMIN = basic(`admin:${PASSWORDS.admin}`);
const reading = (topic: string): Call => ({
  command: "consume",
  args: [topic],
  flags: { "until-end": true },
});

Deno.test("the console of a broker with TLS, authentication and ACLs", async ({ step }) => {
  const folder = await Deno.makeTempDir({ prefix: "kq-test-" });
  const token = tokenIssuer(folder)(3600);
  const { broker, httpsPort, localPort, kq } = await startSecuredConsole(
    folder,
    [
      "http.console=write",
      ...oauthSettings(folder),
    ],
  );
  const { net } = denoHost();
  const tls = {
    identity: null,
    authorities: Deno.readTextFileSync(`${folder}/ca.crt`),
    checksHost: true,
    versions: ["TLSv1.3" as const],
  };
  const ask = async (
    line: string,
    lines: Lines = {},
    call?: Call,
    port = httpsPort,
  ) =>
    await askHttp(
      await net.connect(
        { host: "127.0.0.1", port },
        port === httpsPort ? { tls } : {},
      ),
      requestBytes(line, lines, JSON.stringify(call)),
    );
  const status = async (...request: Parameters<typeof ask>) =>
    (await ask(...request)).status;
  const printed = async (lines: Lines, call: Call) => {
    const { status, body } = await ask("POST /api/run", lines, call);
    equal(status, 200, body);
    return body.split("\n").filter(Boolean).map((line) =>
      Object.values(JSON.parse(line))
    ).join("");
  };

  await step("tells nothing but its health without a login", async () => {
    equal(await status("GET /readyz"), 200);
    match((await ask("GET /metrics")).head, /401[^]*WWW-Authenticate: Basic/);
    equal(await status("GET /jolokia/version"), 401);
    equal(await status("POST /api/run", {}, reading("orders")), 401);
    equal(await status("POST /api/run", {}, reading("orders"), localPort), 401);
    deepEqual(JSON.parse((await ask("GET /api/session")).body), {
      logins: ["password", "token"],
      visit: null,
    });
  });
  await step("says the same of a wrong name and a wrong password", async () => {
    const wrong = await ask("GET /metrics", basic("alice:guessed"));
    equal(wrong.status, 401);
    deepEqual(await ask("GET /metrics", basic("nobody:guessed")), wrong);
    for (
      const Authorization of [
        "Basic =",
        "Bearer a.b.c",
        "Session 1",
        "Digest x",
      ]
    ) {
      equal(await status("GET /metrics", { Authorization }), 401);
    }
    await broker.until(/A login over HTTP from .* failed/);
  });
  await step("gives metrics to who may describe the cluster", async () => {
    equal(await status("GET /metrics", ALICE), 403);
    match((await ask("GET /metrics", ADMIN)).body, /topic="salaries"/);
  });
  await step(
    "runs commands with the permissions of the authenticated user",
    async () => {
      for (const alice of [ALICE, { Authorization: `Bearer ${token}` }]) {
        match(
          await printed(alice, {
            command: "topic list",
            flags: { usage: true },
          }),
          /^note: .*the brokers hide.*\nnote: no broker reported a size.*\n\{"name":"orders".*"sizeBytes":null.*\n0$/,
        );
        match(await printed(alice, reading("orders")), /"an order".*\n0$/);
        match(
          await printed(alice, reading("salaries")),
          /^kq consume: No permission.*\n1$/i,
        );
      }
      match(await printed(ADMIN, reading("salaries")), /"a secret"/);
    },
  );
  await step("gives long output whole", async () => {
    const value = "ä€😀".repeat(40_000);
    await kq("produce salaries", value);
    equal(
      JSON.parse((await printed(ADMIN, reading("salaries"))).split("\n")[1])
        .value,
      value,
    );
  });
  await step(
    "changes offsets only by the header and by the right",
    async () => {
      const reset = {
        command: "offset reset",
        args: ["g"],
        flags: { topic: "salaries", "to-earliest": true, execute: true },
      };
      equal(await status("POST /api/run", ADMIN, reset), 403);
      match(
        await printed({ ...ALICE, "x-kq": "1" }, reset),
        /No permission.*\n1$/i,
      );
      match(await printed({ ...ADMIN, "x-kq": "1" }, reset), /"changed":true/);
      await broker.until(
        /Audit: console\.run "g" .*kq offset reset g .* by User:admin at /,
      );
    },
  );
  await step("shows lag to who may not read the records", async () => {
    await kq("acl add alice describe --topic salaries --group g");
    match(
      await printed(ALICE, { command: "group describe", args: ["g"] }),
      /"lag":2,"lagSeconds":null.*\n0$/,
    );
  });
  await step("makes no events of what a page may not see", async () => {
    for (
      const command of [
        "cluster health",
        "broker list",
        "broker history",
        "group list",
      ]
    ) {
      await printed(ALICE, { command });
    }
    const events = await printed(ADMIN, {
      command: "cluster events",
      flags: { kind: "access-denied" },
    });
    doesNotMatch(events, /"kq-console".*allow Describe/);
    await printed({ ...ALICE, "x-kq": "1" }, {
      command: "topic create",
      args: ["own"],
    });
    match(
      await printed(ADMIN, {
        command: "cluster events",
        flags: { kind: "access-denied" },
      }),
      /allow Create/,
    );
  });
  await step("applies one of two confirmations of a preview", async () => {
    const changing = { ...ADMIN, "x-kq": "1" };
    for (const offset of ["1", "0", "1", "0"]) {
      const reset = {
        command: "offset reset",
        args: ["g"],
        flags: { topic: "salaries", "to-offset": offset },
      };
      const { body } = await ask("POST /api/run", ADMIN, reset);
      const { expect } = JSON.parse(body.trim().split("\n").at(-1)!).preview;
      const call = {
        ...reset,
        flags: { ...reset.flags, execute: true, expect },
      };
      const results = await Promise.all(
        [call, call].map((each) => ask("POST /api/run", changing, each)),
      );
      deepEqual(
        results.map(({ body }) => body.includes('"isOutdated":true')).sort(),
        [false, true],
      );
    }
  });
  await step("keeps a session until one logs out", async () => {
    const session = JSON.parse((await ask("POST /api/session", ALICE)).body);
    match((await ask("GET /api/session", session)).body, /"user":"alice"/);
    await ask("DELETE /api/session", session);
    equal(await status("GET /api/session", session), 401);
  });

  equal(await broker.stop(), 0);
  doesNotMatch(broker.output, /guessed|of-admin|öf:/);
  await Deno.remove(folder, { recursive: true });
});
