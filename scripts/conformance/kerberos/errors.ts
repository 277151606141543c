// Each common Kerberos failure gives one line with its remedy.
//
// usage: scripts/test --no-check scripts/conformance/kerberos/errors.ts

import {
  doesNotMatch,
  equal,
  match,
  notEqual,
  rejects,
} from "node:assert/strict";
import { eventually, pause } from "../../../core/testing/wait_until.ts";
import { debianTool } from "../../harness/install/install.ts";
import { kqCommand } from "../../harness/kq_process.ts";
import {
  BROKER,
  ignore,
  KerberosSite,
  outputOf,
  type Result,
  run,
} from "./site.ts";

const LIST = "topic list";

async function expectError(
  result: Promise<Result>,
  pattern: RegExp,
): Promise<void> {
  const { code, err } = await result;
  notEqual(code, 0);
  match(err.trim().split("\n").at(-1)!, pattern);
  doesNotMatch(err, /^\s+at /m);
}

Deno.test("Kerberos errors have a remedy", { ignore }, async (t) => {
  await using site = new KerberosSite("+requires_preauth");
  const { realm } = site;
  const alice = site.as("alice");
  const cluster = await site.addCluster();

  await t.step("a broker without its key does not start", () =>
    expectError(
      run([
        ...kqCommand(),
        "broker",
        "start",
        cluster.nodes[0].file,
        "--override",
        `listener.name.clear.gssapi.sasl.jaas.config=${
          realm.jaas(BROKER, realm.keytab("bob"))
        }`,
      ]),
      /clear.gssapi.sasl.jaas.config: .* has no key for kafka\/localhost@EXAMPLE.COM/,
    ));

  const expired = realm.kinit("alice", "-l", "2s");
  await Promise.all([cluster.startKq(), pause(2000)]);
  realm.add("other/localhost");
  // The broker must not accept the other principals of its keytab.
  realm.changeKey("other/localhost", realm.keytab(BROKER));
  realm.add("no-preauth");
  for (const name of ["bob", "no-preauth"]) {
    realm.changeKey(name, `${site.directory}/new.keytab`);
  }
  const service = (name: string) => ({
    ...alice,
    "sasl.kerberos.service.name": name,
  });
  for (
    const [name, settings, pattern, env] of [
      ["no mechanism", {}, /sasl.mechanism: expected one of/],
      [
        "no ticket",
        { "sasl.mechanism": "GSSAPI" },
        /no Kerberos ticket in FILE:\S+: run kinit/,
      ],
      [
        "an expired ticket",
        { "sasl.mechanism": "GSSAPI" },
        /ticket of alice@EXAMPLE.COM in \S+ has expired: run kinit/,
        expired,
      ],
      [
        "a missing keytab",
        site.as("carol"),
        /cannot read the keytab \S+carol.keytab .*check its path/,
      ],
      [
        "another principal's keytab",
        site.as("alice", realm.keytab("bob")),
        /no key for alice@EXAMPLE.COM \(it has bob@EXAMPLE.COM\): correct/,
      ],
      [
        "an outdated keytab",
        site.as("bob"),
        /bob.keytab is outdated: .*\(version 2\).*replace it/,
      ],
      [
        "an outdated keytab without preauthentication",
        site.as("no-preauth"),
        /is outdated/,
      ],
      [
        "an unknown service",
        service("kafak"),
        /service principal kafak\/localhost@EXAMPLE.COM: check sasl.kerberos.service.name/,
      ],
      [
        "another service",
        service("other"),
        /ticket is not for kafka\/localhost@EXAMPLE.COM/,
      ],
      [
        "a missing krb5.conf",
        alice,
        /cannot load the Kerberos configuration \S+missing/,
        { KAFKA_OPTS: `-Djava.security.krb5.conf=${site.directory}/missing` },
      ],
    ] as const
  ) {
    await t.step(
      name,
      () => expectError(site.kq(LIST, settings, { env }), pattern),
    );
  }

  await t.step(
    "another key version and an IP address are no errors",
    async () => {
      realm.renumberKey(BROKER, 9);
      await outputOf(
        site.kq(LIST, {
          ...alice,
          "bootstrap.servers": `127.0.0.1:${site.port}`,
        }),
      );
    },
  );

  await t.step(
    "a library that cannot be loaded fails only Kerberos",
    async () => {
      site.write("libgssapi_krb5.so.2", "");
      const env = { LD_LIBRARY_PATH: site.directory };
      await expectError(
        site.kq(LIST, alice, { env }),
        /install libgssapi-krb5-2/,
      );
      const plain = {
        "sasl.mechanism": "PLAIN",
        "sasl.username": "a",
        "sasl.password": "b",
      };
      await expectError(
        site.kq(LIST, plain, { env }),
        /set sasl.mechanism to one of GSSAPI/,
      );
    },
  );

  await t.step(
    "a KDC that hangs delays only the clients that need a ticket",
    async () => {
      realm.add("dave", "+requires_preauth");
      const dave = site.login(site.as("dave"));
      await site.connect(site.login(alice));
      realm.kdc.signal("SIGSTOP");
      const timeout = /cannot reach a KDC .*no response within/;
      const command = expectError(
        site.kq(`${LIST} --timeout 6s`, alice),
        timeout,
      );
      const waiting = rejects(site.connect(dave), timeout);
      await pause(100);
      const cached = site.connect(site.login(alice)).then(() => "cached");
      equal(await Promise.race([waiting, cached]), "cached");
      await Promise.all([waiting, command]);
      realm.kdc.signal("SIGCONT");
      await eventually(() => site.connect(dave), { timeoutMs: 60_000 });
    },
  );

  await t.step("clock skew", async () => {
    const faketime = await debianTool("faketime");
    const preload = await outputOf(
      run([faketime, "now", "printenv", "LD_PRELOAD"]),
    );
    await realm.start({ LD_PRELOAD: preload.trim(), FAKETIME: "+1h" });
    await expectError(site.kq(LIST, alice), /clocks .* differ .*NTP/);
  });

  await t.step("a stopped KDC", async () => {
    await realm.stop();
    await expectError(
      site.kq(`${LIST} --timeout 2s`, alice),
      /cannot reach a KDC of the Kerberos realm EXAMPLE.COM .*its address in \S+krb5.conf/,
    );
  });
});
