// Ticket lifetimes and native handles in simulated time, with a fake library.
// scripts/conformance/kerberos/ tests the real one.

import { equal, rejects } from "node:assert/strict";
import { MINUTE_MS } from "../../base/units.ts";
import { type ClientHost, type Clock, sleep } from "../../host/host.ts";
import {
  type ClientContext,
  type Kerberos,
  KerberosError,
  type ServerContext,
  type ServiceName,
  type Tgt,
} from "../../host/kerberos.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { Acceptor } from "./acceptor.ts";
import { initiatorOf } from "./initiator.ts";

const PRINCIPAL = "alice@HOME";
const TOKEN = Uint8Array.of(1);
const KEYTAB = { principal: PRINCIPAL, keytab: "keytab", ticketCache: null };
const CACHE = { principal: null, keytab: null, ticketCache: "" };

/** Its tickets last ten minutes. */
class FakeKerberos implements Kerberos {
  delayMs = 1;
  failure: KerberosError | null = null;
  tgtRequestCount = 0;
  contextCount = 0;
  openCount = 0;
  kinitMs: number | null = null;

  constructor(readonly clock: Clock) {}

  defaultRealm = () => "HOME";
  realmOfHost = () => null;
  defaultKeytab = () => "keytab";
  defaultCache = () => "cache";
  readKeytab = () => [{ principal: PRINCIPAL, version: 1 }];
  readTgt = (cache: string) =>
    this.kinitMs === null
      ? null
      : this.#tgt(cache, this.clock.wallMs() - this.kinitMs);
  copyTgt = (_cache: string, target: string) => this.readTgt(target);
  canonicalHost = () => Promise.resolve("kq1");
  requestTgt = (_keytab: string, _principal: string, cache: string) =>
    this.#request(cache);
  renewTgt = (_tgt: Tgt, cache: string) => this.#request(cache);
  initiate = (cache: string, { text }: ServiceName) =>
    cache === "cache" && this.kinitMs === null
      ? Promise.reject(new KerberosError("file", "no cache"))
      : text.includes("kq")
      ? this.#context()
      : Promise.reject(new KerberosError("unknownService", text));
  accept = () => this.#context();
  afterInBackground = (delayMs: number, run: () => void) =>
    this.clock.after(delayMs, run);

  async #request(cache: string): Promise<Tgt> {
    this.tgtRequestCount++;
    await sleep(this.clock, this.delayMs);
    if (this.failure !== null) throw this.failure;
    return this.#tgt(cache, 0);
  }

  #tgt(cache: string, ageMs: number): Tgt {
    return {
      cache,
      principal: PRINCIPAL,
      remainingMs: 10 * MINUTE_MS - ageMs,
      isRenewable: true,
    };
  }

  async #context(): Promise<ClientContext & ServerContext> {
    this.contextCount++;
    this.openCount++;
    await sleep(this.clock, this.delayMs);
    return {
      token: TOKEN,
      client: PRINCIPAL,
      wrap: (bytes) => bytes,
      unwrap: (bytes) => bytes,
      verifyServer: () => {},
      close: () => this.openCount--,
    };
  }
}

/** Also checks that each context is closed once. */
function test(
  name: string,
  body: (host: ClientHost, fake: FakeKerberos) => Promise<void>,
): void {
  Deno.test(name, async () => {
    const sim = simHost(1);
    const fake = new FakeKerberos(sim.host.clock);
    const host = Object.assign(sim.host, {
      kerberos: () => Promise.resolve(fake),
    });
    await sim.run(() => body(host, fake));
    equal(fake.openCount, 0);
  });
}

async function begin(
  host: ClientHost,
  credentials: typeof KEYTAB | typeof CACHE,
  broker = "kq1",
): Promise<void> {
  (await (await initiatorOf(host, credentials)).begin("kafka", broker))
    .close!();
}

test(
  "a TGT from a keytab is shared, and is used until it expires while the KDC is down",
  async (host, fake) => {
    await Promise.all([begin(host, KEYTAB), begin(host, KEYTAB)]);
    equal(fake.tgtRequestCount, 1);
    fake.failure = new KerberosError("kdcUnreachable", "down");
    await sleep(host.clock, 6 * MINUTE_MS);
    await begin(host, KEYTAB);
    equal(fake.tgtRequestCount, 2);
    await sleep(host.clock, 5 * MINUTE_MS);
    await rejects(begin(host, KEYTAB), /HostError: cannot reach a KDC/);
    fake.failure = null;
    await sleep(host.clock, 2000);
    await begin(host, KEYTAB);
  },
);

test(
  "many connections with an outdated keytab fail once at the KDC",
  async (host, fake) => {
    fake.failure = new KerberosError("wrongKey", "");
    await Promise.all(
      [1, 2, 3].map(() => rejects(begin(host, KEYTAB), /outdated/)),
    );
    equal(fake.tgtRequestCount, 1);
  },
);

test(
  "an idle client renews the ticket from kinit, but not after kdestroy",
  async (host, fake) => {
    fake.kinitMs = host.clock.wallMs();
    await begin(host, CACHE);
    fake.failure = new KerberosError("kdcUnreachable", "down");
    await sleep(host.clock, 6 * MINUTE_MS);
    fake.failure = null;
    await sleep(host.clock, 30 * MINUTE_MS);
    await begin(host, CACHE);
    fake.kinitMs = null;
    await begin(host, CACHE);
    await sleep(host.clock, 10 * MINUTE_MS);
    await rejects(begin(host, CACHE), /no Kerberos ticket/);
  },
);

test(
  "a slow KDC occupies one thread, and does not delay a cached ticket",
  async (host, fake) => {
    await begin(host, KEYTAB);
    fake.delayMs = 30_000;
    await Promise.all(
      ["kq2", "kq3", "kq4"].map((broker) =>
        rejects(begin(host, KEYTAB, broker), /no response/)
      ),
    );
    fake.delayMs = 1;
    await begin(host, KEYTAB);
    await sleep(host.clock, 30_000);
    equal(fake.contextCount, 3);
  },
);

test(
  "a listener limits its waiting tickets, and drops those of closed connections",
  async (host, fake) => {
    const options = new Map([["useKeyTab", "true"], ["principal", PRINCIPAL]]);
    const acceptor = new Acceptor(host, options, "key", ["DEFAULT"]);
    fake.delayMs = 100;
    const servers = Array.from({ length: 512 }, () => acceptor.begin());
    const ended = servers.map((server) =>
      rejects(async () => await server.respond(TOKEN), /has ended/)
    );
    await rejects(
      async () => await acceptor.begin().respond(TOKEN),
      /already wait/,
    );
    await sleep(host.clock, 10);
    for (const server of servers) server.close!();
    await Promise.all(ended);
    equal(fake.contextCount, 1);
  },
);

test(
  "after a logout, a job uses its ticket until it expires",
  async (host, fake) => {
    fake.kinitMs = host.clock.wallMs();
    await begin(host, CACHE);
    fake.kinitMs = null;
    await sleep(host.clock, 9 * MINUTE_MS);
    await begin(host, CACHE);
    await begin(host, CACHE, "kq2");
    await sleep(host.clock, MINUTE_MS);
    await rejects(begin(host, CACHE), /no Kerberos ticket/);
  },
);

test("an address is resolved to its name, and an alias only on request", async (host) => {
  await begin(host, KEYTAB, "127.0.0.1");
  await rejects(begin(host, KEYTAB, "alias"), /principal kafka.alias@HOME/);
  const initiator = await initiatorOf(host, KEYTAB);
  (await initiator.begin("kafka", "alias", true)).close!();
});
