// What a session starts ends with it, on a broker's console and its schema registry.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { Call } from "../../core/platform/base/command_call.ts";
import {
  oauthSettings,
  PASSWORDS,
  startSecuredConsole,
  tokenIssuer,
} from "../../core/testing/fixtures/secured_console.ts";
import { freePorts } from "../../core/testing/free_ports.ts";

const basic = (pair: string): string => `Basic ${btoa(pair)}`;

Deno.test("open responses end with their session", async ({ step }) => {
  await using ending = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "kq-test-" });
  ending.defer(() => Deno.remove(folder, { recursive: true }));
  const issue = tokenIssuer(folder);
  const registryPort = freePorts();
  const { broker, localPort, kq } = await startSecuredConsole(folder, [
    "http.console=write",
    `schema.registry.listeners=http://127.0.0.1:${registryPort}`,
    ...oauthSettings(folder),
  ]);
  ending.defer(async () => void await broker.stop());
  const send = (
    method: string,
    path: string,
    authorization: string,
    call?: Call,
  ) =>
    fetch(`http://127.0.0.1:${localPort}/api/${path}`, {
      method,
      headers: { authorization, "x-kq": "1" },
      body: JSON.stringify(call),
    });
  const statusOf = async (method: string, session: string): Promise<number> => {
    const response = await send(method, "session", session);
    await response.text();
    return response.status;
  };
  const logIn = async (proof: string): Promise<string> =>
    (await (await send("POST", "session", proof)).json()).authorization;
  const setPassword = (verb: string, password: string): Promise<void> =>
    kq(`user ${verb} bob --password-file -`, password);
  /** Starts a live view. @returns A function that waits for its end, and returns the rest of it. */
  const watch = async (
    authorization: string,
  ): Promise<() => Promise<string>> => {
    const { body } = await send("POST", "run", authorization, {
      command: "consume",
      args: ["orders"],
      flags: { "from-offset": "earliest" },
    });
    let start = "";
    for await (const chunk of body!.values({ preventCancel: true })) {
      start += decodeUtf8(chunk);
      if (start.includes("an order")) break;
    }
    match(start, /an order/);
    return async () => {
      const rest = (await Array.fromAsync(body!, (chunk) => decodeUtf8(chunk)))
        .join("");
      deepEqual(JSON.parse(rest.trim().split("\n").at(-1)!), {
        exitCode: 1,
        isLost: true,
        hasSessionEnded: true,
      });
      return rest;
    };
  };
  await setPassword("create", "one");
  await kq("acl add bob read --topic orders");

  await step("at a logout, and another session of the user stays", async () => {
    const [session, other] = [
      await logIn(basic("bob:one")),
      await logIn(basic("bob:one")),
    ];
    const ended = await watch(session);
    equal(await statusOf("DELETE", session), 200);
    await kq("produce orders", "too late\n");
    doesNotMatch(await ended(), /too late/);
    equal(await statusOf("GET", other), 200);
  });
  await step("at a password change, also without a session", async () => {
    const views = [
      await watch(await logIn(basic("bob:one"))),
      await watch(basic("bob:one")),
    ];
    await setPassword("rotate", "two");
    for (const ended of views) await ended();
  });
  await step("at a deletion, even if the user is created again", async () => {
    const [busy, idle] = [
      await logIn(basic("bob:two")),
      await logIn(basic("bob:two")),
    ];
    const ended = await watch(busy);
    await kq("user delete bob --yes");
    await ended();
    await setPassword("create", "two");
    deepEqual([await statusOf("GET", busy), await statusOf("GET", idle)], [
      401,
      401,
    ]);
  });
  await step("when a token expires", async () => {
    await (await watch(await logIn(`Bearer ${issue(6)}`)))();
  });
  await step(
    "a registration whose body arrives after a password change is rejected",
    async () => {
      await kq("acl add bob write --topic orders");
      const { readable, writable } = new TransformStream<
        Uint8Array,
        Uint8Array
      >();
      const subjects = `http://127.0.0.1:${registryPort}/subjects`;
      const responding = fetch(`${subjects}/orders-value/versions`, {
        method: "POST",
        headers: {
          authorization: basic("bob:two"),
          "content-type": "application/json",
        },
        body: readable,
      });
      const writer = writable.getWriter();
      await writer.write(encodeUtf8('{"schema":'));
      const list = async (): Promise<unknown> =>
        await (await fetch(subjects, {
          headers: { authorization: basic(`admin:${PASSWORDS.admin}`) },
        })).json();
      await list();
      await setPassword("rotate", "three");
      while (await statusOf("GET", basic("bob:two")) === 200) {
        await setTimeout(50);
      }
      await writer.write(encodeUtf8('"\\"int\\""}'));
      await writer.close();
      const response = await responding;
      equal(response.status, 401, await response.text());
      deepEqual(await list(), []);
    },
  );
  await step(
    "a user who rotates their own password gets the new one",
    async () => {
      await kq("acl add bob alter describe --cluster");
      const response = await send(
        "POST",
        "run",
        await logIn(basic("bob:three")),
        {
          command: "user rotate",
          args: ["bob"],
        },
      );
      match(await response.text(), /password[^]*"exitCode":0/);
    },
  );
});
