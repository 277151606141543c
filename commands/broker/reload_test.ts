// TLS keys that change while a broker runs.

import { doesNotMatch, equal, match } from "node:assert/strict";
import type { TlsIdentity } from "../../core/platform/host/tls/tls.ts";
import {
  identity,
  testAuthority,
} from "../../core/testing/fixtures/certificates.ts";
import { startTestBroker } from "../../core/testing/fixtures/command_world.ts";

const [first, second] = [testAuthority("first"), testAuthority("second")];
const hosts = ["localhost", "127.0.0.1"];
const OWN = "listener.name.ssl.ssl";

/** A broker that has a certificate from the first CA and trusts both CAs. */
async function site(...settings: string[]) {
  const folder = await Deno.makeTempDir({ prefix: "kq-reload-" });
  const write = (name: string, text: string) =>
    Deno.writeTextFileSync(`${folder}/${name}`, text);
  const show = ({ privateKey, chain }: TlsIdentity) =>
    write("own.pem", privateKey + chain);
  show(identity(first, "server", { hosts }));
  write("second", second.certificate);
  write("both", first.certificate + second.certificate);
  const start = (settings: string[]) =>
    startTestBroker(
      `${folder}/data`,
      [
        "broker.id=1",
        "security.inter.broker.protocol=SSL",
        `ssl.keystore.location=${folder}/own.pem`,
        `ssl.truststore.location=${folder}/both`,
        ...settings,
      ].flatMap((setting) => ["--override", setting]),
      "SSL",
    );
  let broker = await start(settings);
  const kq = (argv: string[], trusted = "both") =>
    broker.kq([
      ...argv,
      "-X",
      "security.protocol=SSL",
      "-X",
      `ssl.truststore.location=${folder}/${trusted}`,
    ]);
  return {
    folder,
    show,
    kq,
    log: () => broker.process.stderr,
    set: (...items: string[]) => kq(["config", "set", "broker", "1", ...items]),
    showsSecond: async () =>
      (await kq(["topic", "list"], "second")).exitCode === 0,
    restart: async (...settings: string[]) => {
      await broker.stop();
      broker = await start(settings);
    },
    [Symbol.asyncDispose]: async () => {
      await broker.stop();
      await Deno.remove(folder, { recursive: true });
    },
  };
}

Deno.test("kq broker reload applies renewed files at once, and leaves no override", async () => {
  await using at = await site();
  at.show(identity(second, "server", { hosts }));
  const { exitCode, stdout, stderr } = await at.kq(["broker", "reload"]);
  equal(exitCode, 0, stderr);
  match(stdout, /own\.pem/);
  equal(await at.showsSecond(), true);
  match(at.log(), /reloaded certificate of CN=server, valid until \d{4}-/);
  const described = await at.kq(["config", "get", "broker", "1"]);
  equal(described.exitCode, 0, described.stderr);
  doesNotMatch(described.stdout, /listener\.name\.ssl/);
  match(
    (await at.kq(["broker", "reload", "7"])).stderr,
    /the broker is not running/,
  );
});

Deno.test("keys that would lock out a peer are rejected, and the previous ones stay in use", async () => {
  await using at = await site();
  const good = identity(first, "server", { hosts });
  for (
    const [keys, reason] of [
      [identity(first, "other", { hosts }), /ssl.allow.dn.changes/],
      [
        identity(first, "server", { hosts: ["localhost"] }),
        /not for .*127.0.0.1 any more/,
      ],
      [
        identity(first, "server", { hosts, days: -5 }),
        /own.pem: .*has expired/,
      ],
      [identity(first, "server", { hosts, days: 5 }), /not valid before/],
      [
        identity(testAuthority(), "server", { hosts }),
        /not in the trust store/,
      ],
      [{ ...good, privateKey: first.privateKey }, /private key is not that of/],
    ] as const
  ) {
    at.show(keys);
    const { exitCode, stderr } = await at.kq(["broker", "reload"]);
    match(stderr, reason);
    equal(exitCode === 0, false);
  }
  equal((await at.set("log.retention.ms=5000")).exitCode, 0);
  match(
    (await at.set(`${OWN}.key.password=a`)).stderr,
    /Set password.encoder.secret/,
  );
});

Deno.test("a key that is set at runtime is stored encrypted, also after the secret changes", async () => {
  await using at = await site("password.encoder.secret=one");
  const { chain, privateKey } = identity(second, "server", { hosts });
  const set = await at.set(
    `${OWN}.keystore.type=PEM`,
    `${OWN}.keystore.key=[${privateKey}]`,
    `${OWN}.keystore.certificate.chain=[${chain}]`,
  );
  equal(set.exitCode, 0, set.stderr);
  equal(await at.showsSecond(), true);
  const files = `${at.folder}/data/coordinator/version-2`;
  const kept = [...Deno.readDirSync(files)].map(({ name }) =>
    Deno.readTextFileSync(`${files}/${name}`)
  ).join();
  equal(kept.includes("encryptedPassword:"), true);
  equal((kept + set.stdout + at.log()).includes("PRIVATE KEY"), false);
  Deno.removeSync(`${at.folder}/own.pem`);
  await at.restart(
    "password.encoder.secret=two",
    "password.encoder.old.secret=one",
  );
  await at.restart("password.encoder.secret=two");
  equal(await at.showsSecond(), true);
});

Deno.test("bad input 46: a world-readable key and an expired certificate are reported", async () => {
  await using at = await site();
  at.show(identity(first, "server", { hosts, days: -5 }));
  Deno.chmodSync(`${at.folder}/own.pem`, 0o644);
  await at.restart();
  match(at.log(), /own\.pem: its certificate has expired on/);
  match(at.log(), /own\.pem: all users on this machine can read/);
});
