import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { NO_BYTES } from "../../platform/base/bytes.ts";
import { HOUR_MS, MINUTE_MS } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import { plainUsers } from "../../platform/security/sasl/jaas_logins.ts";
import { plainServer } from "../../platform/security/sasl/plain.ts";
import { simHost } from "../../testing/sim/host.ts";
import { HttpUsers } from "./http_users.ts";

const sending = (line: string) => ({
  method: "GET",
  path: "/",
  query: new URLSearchParams(),
  headers: new Map([["authorization", line]]),
  body: NO_BYTES,
  peer: "127.0.0.1:1",
});
const basic = (password: string) =>
  sending(`Basic ${btoa(`alice:${password}`)}`);

Deno.test("sessions end on a password change and on expiry, and guesses are queued", async () => {
  const sim = simHost(1);
  const { host } = sim;
  let password = "one";
  const users = new HttpUsers({
    host,
    ways: [{
      listener: "L",
      mechanism: "PLAIN",
      begin: () => plainServer(plainUsers(new Map([["user_alice", password]]))),
    }],
    failureDelayMs: () => 100,
    logger: () => {},
  });
  await sim.run(async () => {
    const first = sending(await users.logIn(basic("one")));
    await rejects(users.logIn(first), { status: 401 });
    password = "two";
    await sleep(host.clock, MINUTE_MS + 1);
    await rejects(users.of(first), { status: 401 });
    password = "one";
    await rejects(users.of(first), /session has ended/);
    password = "two";

    const same = Array.from({ length: 40 }, () => users.of(basic("two")));
    ok((await Promise.all(same)).every((user) => user?.name === "alice"));

    const second = sending(await users.logIn(basic("two")));
    await sleep(host.clock, 11 * HOUR_MS);
    equal((await users.of(second))?.name, "alice");
    const startMs = host.clock.monotonicMs();
    const guesses = Array.from(
      { length: 20 },
      (_, index) => users.of(basic(`${index}`)).catch(({ status }) => status),
    );
    equal((await users.of(second))?.name, "alice");
    await rejects(users.of({ ...basic("other"), peer: "10.0.0.2:1" }), {
      status: 401,
    });
    deepEqual(await Promise.all(guesses), [
      ...Array(16).fill(401),
      ...Array(4).fill(429),
    ]);
    ok(host.clock.monotonicMs() - startMs > 1500);
    await sleep(host.clock, HOUR_MS);
    await rejects(users.of(second), /session has ended/);
  }, { limitMs: 24 * HOUR_MS });
});

Deno.test("a user's name and password may contain colons, and no part of a password is logged", async () => {
  const lines: string[] = [];
  const sim = simHost(1);
  const name = "system:serviceaccount:shop:billing";
  const accounts = plainUsers(new Map([[`user_${name}`, "a:b"]]));
  const users = new HttpUsers({
    host: sim.host,
    ways: [{
      listener: "L",
      mechanism: "PLAIN",
      begin: () => plainServer(accounts),
    }],
    failureDelayMs: () => 100,
    logger: (line) => void lines.push(line),
  });
  const of = (text: string) => users.of(sending(`Basic ${btoa(text)}`));
  await sim.run(async () => {
    const encoded = encodeURIComponent(name);
    equal((await of(`${encoded}:a:b`))?.name, name);
    await rejects(of(`${encoded}:a:c`), { status: 401 });
    await rejects(of("typo:hunter:2"), { status: 401 });
  });
  equal(lines.length, 2);
  equal(lines.join().includes("hunter"), false);
});

Deno.test("an open response ends at a logout, within a minute of a password change, and after 12 hours", async () => {
  const sim = simHost(1);
  const { host } = sim;
  let password = "one";
  const users = new HttpUsers({
    host,
    ways: [{
      listener: "L",
      mechanism: "PLAIN",
      begin: () => plainServer(plainUsers(new Map([["user_alice", password]]))),
    }],
    failureDelayMs: () => 100,
    logger: () => {},
  });
  const open = async (graceMs = 0) => {
    const request = sending(await users.logIn(basic(password)));
    return { request, verify: users.verifier(request, graceMs) };
  };
  await sim.run(async () => {
    const [left, stayed] = [await open(MINUTE_MS), await open()];
    const withoutSession = users.verifier(basic("one"));
    users.logOut(left.request);
    await rejects(left.verify(), { status: 401 });
    await stayed.verify();

    password = "two";
    await sleep(host.clock, MINUTE_MS - 1000);
    await rejects(stayed.verify(), { status: 401 });
    await rejects(withoutSession(), { status: 401 });

    const long = await open();
    await sleep(host.clock, 12 * HOUR_MS - 1000);
    await long.verify();
    await sleep(host.clock, 1000);
    await rejects(long.verify(), /session has ended/);
  }, { limitMs: 24 * HOUR_MS });
});
