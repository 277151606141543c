import {
  deepStrictEqual,
  doesNotMatch,
  match,
  strictEqual,
} from "node:assert/strict";
import { isKqFile } from "../../log/directories/kraft_directory.ts";
import { CLEAN_SHUTDOWN } from "../../log/log_recovery/clean_shutdown.ts";
import { DoctorScene } from "../../testing/fixtures/doctor_scene.ts";
import { freePorts } from "../../testing/free_ports.ts";

Deno.test("doctor says what retention deletes in ZooKeeper mode, with the dynamic settings", async () => {
  await using scene = new DoctorScene();
  const connect = await scene.coordinator();
  await scene.broker([connect, "broker.id=7"]);
  await scene.kq("topic create orders");
  await scene.kq("produce orders", "a\n");
  await scene.kq("topic create kept");
  await scene.kq("config set topic kept retention.bytes=-1");
  await scene.kq("produce kept", "a\n");
  const data = `${scene.directory}/1`;
  const { size } = Deno.statSync(`${data}/orders-0/${"0".repeat(20)}.log`);
  const report = async (...lines: string[]) => {
    const file = scene.file(
      "server.properties",
      connect,
      `log.dirs=${data}`,
      ...lines,
    );
    return await scene.kq(["doctor", file, "--only=adoption", "-o", "json"]);
  };
  const deletesAll = new RegExp(
    `will delete ${size} bytes: ${size} of orders"`,
  );
  const NONE_KEPT = "log.retention.bytes=0";

  match(await report(), /will delete nothing/);
  match(await report(NONE_KEPT), deletesAll);
  await scene.kq("config set broker 7 log.retention.bytes=-1");
  match(await report(NONE_KEPT), /will delete nothing/);

  match(await report(`${connect}/other`), /"skipped".*will delete is unknown/s);
  const address = connect.split("=")[1];
  const root = await scene.kq(["zk", "ls", "/", `--zookeeper=${address}`]);
  strictEqual(root.includes("other"), false);
});

Deno.test("doctor and each takeover report the dynamic settings in ZooKeeper that kq ignores", async () => {
  await using scene = new DoctorScene();
  const connect = await scene.coordinator();
  const stop = await scene.broker([connect, "broker.id=7"]);
  await scene.kq("topic create orders");
  await scene.kq("produce orders", "a\n");
  await stop();
  // Apache Kafka leaves none of kq's own files.
  const data = `${scene.directory}/1`;
  const files = () =>
    [...Deno.readDirSync(data)].map(({ name }) => name).sort();
  for (const name of files().filter(isKqFile)) {
    Deno.removeSync(`${data}/${name}`);
  }
  const shutdownMarker = `${data}/${CLEAN_SHUTDOWN}`;
  const stopAsKafka = () =>
    Deno.writeTextFileSync(shutdownMarker, '{"version":0,"brokerEpoch":-1}');
  stopAsKafka();
  const before = files();
  const CLIENT_AUTH = "listener.name.plaintext.ssl.client.auth";
  const store = (verb: string, path: string, config: Record<string, string>) =>
    scene.kq([
      ...[
        "zk",
        verb,
        `/config/${path}`,
        JSON.stringify({ version: 1, config }),
      ],
      `--zookeeper=${connect.split("=")[1]}`,
    ]);
  await store("set", "topics/orders", { "preallocate": "true" });
  await store("create", "brokers/<default>", { "metric.reporters": "a.Own" });
  await store("create", "brokers/7", { [CLIENT_AUTH]: "required" });
  await store("create", "brokers/8", { "listeners": "OTHER://:9092" });
  const file = (...lines: string[]) =>
    scene.file(
      "server.properties",
      connect,
      `listeners=PLAINTEXT://127.0.0.1:${freePorts()}`,
      `log.dirs=${data}`,
      ...lines,
    );

  const problem =
    /broker 7 has the dynamic setting .*client\.auth, which kq reads only/;
  const expectStartRejected = async (path: string) => {
    const rejected = await scene.run(["broker", "start", path]);
    strictEqual(rejected.exitCode, 2);
    match(rejected.stderr, problem);
  };
  const expectRejected = async () => {
    match(await scene.found("adoption", [file()]), problem);
    await expectStartRejected(file());
  };
  await expectRejected();
  deepStrictEqual(files(), before);

  const fixed = file(`${CLIENT_AUTH}=required`);
  const report = await scene.kq(["doctor", fixed, "--only=adoption"]);
  const firstLog = await scene.startAndStop(fixed);
  for (const text of [report, firstLog]) {
    match(text, /metric\.reporters of all brokers has no effect/);
    match(text, /preallocate of topic orders has no effect/);
    match(text, /group\.coordinator\.rebalance\.protocols defaults to/);
    match(text, /will delete nothing/);
  }
  doesNotMatch(await scene.startAndStop(fixed), /Adoption/);

  // After a rollback, kq's files are still there. Kafka has stopped cleanly, or not at all.
  for (const leave of [stopAsKafka, () => Deno.removeSync(shutdownMarker)]) {
    leave();
    await expectRejected();
    const log = await scene.startAndStop(file(`${CLIENT_AUTH}=required`));
    match(log, /Adoption: .*will delete nothing/);
  }

  // The setting also stops a restart of kq, and a start on an empty disk.
  await expectRejected();
  await expectStartRejected(
    file("broker.id=7", `log.dirs=${scene.directory}/empty`),
  );

  // What kq stores itself, or skips as invalid, stops no restart.
  await store("set", "brokers/7", {
    "sasl.enabled.mechanisms": "PLAIN",
    "log.retention.bytes": "many",
  });
  strictEqual(await scene.found("adoption", [file()]), "");
  await scene.startAndStop(file());
});
