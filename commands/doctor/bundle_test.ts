// kq doctor --bundle: what an incident leaves in the archive, and what must never be in it.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { type Disk, sleep } from "../../core/platform/host/host.ts";
import {
  readWhole,
  writeFileUnsynced,
} from "../../core/platform/host/replace_file.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { withTenants } from "../../core/testing/fixtures/tenant_world.ts";
import { withThreeNodes } from "../../core/testing/fixtures/three_nodes.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { readTar } from "../../core/testing/tar.ts";

await loadLazyModules();

/** The archive's texts, by their names in its folder. */
function unpack(disk: Disk, path: string): Record<string, string> {
  return Object.fromEntries(
    readTar(gunzipSync(readWhole(disk, path)!))
      .map((
        { path, bytes },
      ) => [path.replace("kq-bundle/", ""), decodeUtf8(bytes)]),
  );
}

function assertNoSecret(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    deepEqual(text.match(/.{0,80}PLANTED.{0,20}/gi), null, name);
  }
}

Deno.test("a healthy cluster's bundle is complete, and overwrites nothing", () =>
  withThreeNodes(async ({ world: { host }, kq }) => {
    await kq("topic create orders -c retention.ms=86400000");
    await kq("produce orders", { stdin: "a\nb\n" });
    await kq("consume orders --group billing -n 1");
    const { stdout, stderr } = await kq("doctor --bundle /b.tar.gz");
    deepEqual([stdout, stderr], [
      "",
      "saved /b.tar.gz; start with kq-bundle/summary.txt in it\n",
    ]);
    const files = unpack(host.disk, "/b.tar.gz");
    match(
      files["summary.txt"],
      /Missing:\n {2}none\n\nHealth.*\n {2}healthy\n/,
    );
    match(files["topics.json"], /"retention.ms": "86400000"/);
    equal(JSON.parse(files["groups.json"])[0].lag, 1);
    equal(JSON.parse(files["settings/broker-2.json"]).set["node.id"], "2");
    match(files["metrics/broker-3.json"], /UnderReplicatedPartitions/);
    match(files["events.json"], /topic\.create/);
    match(
      (await kq("doctor --bundle /b.tar.gz", { exitCode: 3 })).stderr,
      /exists/,
    );
    await kq("doctor --bundle /missing/b.tar.gz", { exitCode: 2 });
  }));

Deno.test("a bundle shows the cause during an outage, without any broker, and after the recovery", () =>
  withThreeNodes(async ({ world, kq }) => {
    const { clock, disk } = world.host;
    await kq("topic create orders --replica-assignment 3:2:1");
    await kq("produce orders", { stdin: "a\n" });
    await kq("consume orders --group billing -n 1");
    await sleep(clock, 10_000);
    world.kill(3);
    world.kill(2);
    await sleep(clock, 40_000);
    const startedMs = clock.monotonicMs();
    const { stderr } = await kq("doctor --bundle /during.tar.gz", {
      exitCode: 1,
    });
    ok(clock.monotonicMs() - startedMs < 60_000);
    match(
      stderr,
      /^kq doctor: the result is incomplete: events: the events of broker 2 /m,
    );
    const during = unpack(disk, "/during.tar.gz");
    match(during["summary.txt"], /unavailable[^]*quorum-lost/);
    match(
      during["summary.txt"],
      /broker-unreachable +broker 3: its process exited/,
    );
    ok("metrics/broker-1.json" in during && "topics.json" in during);

    const { host } = world.machine(3);
    const empty = await runCommand(
      "doctor -b n3:9092 --bundle /empty.tar.gz".split(" "),
      { host },
    );
    equal(empty.exitCode, 1, empty.stderr);
    match(empty.stderr, /Cannot reach .* kq doctor server.properties --bundle/);
    writeFileUnsynced(
      host.disk,
      "/server.properties",
      encodeUtf8("log.dirs=/data/a,/data/b\n"),
    );
    const down = await runCommand(
      "doctor /server.properties -b n3:9092 --bundle /down.tar.gz".split(" "),
      { host },
    );
    equal(down.exitCode, 1, down.stderr);
    match(
      unpack(host.disk, "/down.tar.gz")["summary.txt"],
      /cluster: Cannot reach[^]*broker-started[^]*last alive at \S+, and has not shut down cleanly/,
    );

    await world.start([2, 3]);
    await sleep(clock, 20_000);
    await kq("doctor --bundle /after.tar.gz");
    match(
      unpack(disk, "/after.tar.gz")["summary.txt"],
      /broker-crashed +broker 2: .*last alive at \S+; only its process ended/,
    );
  }));

Deno.test("no secret or record reaches a bundle or the event file", () =>
  withTenants(1, {
    "ssl.key.password": "PLANTED-key-password",
    "password.encoder.secret": "PLANTED-encoder",
    "sasl.oauthbearer.token.endpoint.url":
      "http://user:PLANTED/url@registry:8081/?token=PLANTED-query",
  }, async (world) => {
    const host = world.cluster.host(1);
    const write = (path: string, text: string): void =>
      writeFileUnsynced(host.disk, path, encodeUtf8(text));
    await world.must(
      "admin",
      "topic create orders -c max.message.bytes=500 -c cleanup.policy=compact",
    );
    await world.must(
      "admin",
      "produce orders --key PLANTED-key -H name=PLANTED-header",
      "PLANTED-value\nPLANTED-next\n",
    );
    const rejected = await world.kq(
      "admin",
      "produce orders --key PLANTED-large -X compression.type=none",
      { stdin: "PLANTED".repeat(200) },
    );
    equal(rejected.exitCode, 1);
    await world.must(
      "admin",
      "offset import - --execute",
      `group,topic,partition,offset,metadata-base64\nbilling,orders,0,1,${
        btoa("PLANTED-metadata")
      }\n`,
    );
    match(
      await world.must("admin", "group describe billing -o json"),
      /PLANTED-metadata/,
    );
    write("/password", "PLANTED-scram");
    await world.must("admin", "user create carol --password-file /password");
    await runCommand([
      "topic",
      "list",
      ...world.flags("bob"),
      "-X",
      "sasl.password=PLANTED-login",
    ], { host });
    for (
      const setting of [
        "listener.name.other.ssl.keystore.password=PLANTED-dynamic",
        "vendor.setting=PLANTED-unknown",
        "sasl.oauthbearer.jwks.endpoint.url=https://idp/keys?key=PLANTED-jwks",
      ]
    ) await world.kq("admin", ["config", "set", "broker", "1", setting]);
    await sleep(host.clock, 2000);

    const bundle = async (
      path: string,
      properties: string,
    ): Promise<Record<string, string>> => {
      write("/node.properties", properties);
      const { stderr } = await world.kq("admin", [
        "doctor",
        "/node.properties",
        `--bundle=${path}`,
        "-Xssl.key.password=PLANTED-client",
        "-Xbasic.auth.user.info=user:PLANTED-registry",
      ]);
      match(stderr, /^saved /m);
      const files = unpack(host.disk, path);
      assertNoSecret(files);
      return files;
    };
    const files = await bundle(
      "/valid.tar.gz",
      [
        "log.dirs=/data/logs",
        "ssl.keystore.password=PLANTED-file",
        "ssl.keystore.key=-----BEGIN PRIVATE KEY-----",
        "PLANTEDlineOfAKey",
        'listener.name.a.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_a="PLANTED-jaas";',
        "vendor.setting=PLANTED-vendor",
        "sasl.oauthbearer.token.endpoint.url=http://user:PLANTED@registry",
      ].join("\n"),
    );
    await bundle(
      "/invalid.tar.gz",
      "ssl.keystore.password=a\nlog.dirs=/data/logs\nPLANTED\\u12\n",
    );
    // The places that hold the secrets were read.
    match(files["settings/broker-1.json"], /"ssl.key.password": "\[hidden\]"/);
    match(files["settings/broker-1.json"], /\[hidden\]@registry:8081/);
    match(files["node/settings.json"], /"vendor.setting": "\[hidden\]"/);
    match(files["groups.json"], /"metadata": "\[hidden\]"/);
    for (const name of ["events.json", "node/events.json"]) {
      for (const kind of ["login-failed", "produce-rejected", "admin-change"]) {
        match(files[name], new RegExp(kind));
      }
    }
    doesNotMatch(
      decodeUtf8(readWhole(host.disk, "/data/logs/.kq-events")!),
      /PLANTED/,
    );
  }));

Deno.test("a bundle lists what a user is not authorized to read", () =>
  withTenants(1, {}, async (world) => {
    const { exitCode } = await world.kq("alice", "doctor --bundle /b.tar.gz");
    equal(exitCode, 1);
    match(
      unpack(world.cluster.host(1).disk, "/b.tar.gz")["summary.txt"],
      /metrics\/broker-1: .*AUTHORIZATION/,
    );
  }));
