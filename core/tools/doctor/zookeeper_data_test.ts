import { match, strictEqual } from "node:assert/strict";
import { DoctorScene } from "../../testing/fixtures/doctor_scene.ts";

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
