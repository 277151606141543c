// Changes to users that would not have the intended effect.

import { deepEqual, equal, match } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";
import { withKraftWorld } from "../../core/testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";

await loadLazyModules();

Deno.test("--data rejects a directory that is not a standalone broker's", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-user-" });
  const rejected = async (line: string, error: RegExp) => {
    const { exitCode, stderr } = await runCommand([
      "user",
      ...line.split(" "),
      "--data",
      folder,
    ]);
    equal(exitCode, 2, line);
    match(stderr, error);
  };
  try {
    await rejected("list", /has no metadata/);
    await rejected("delete a --yes --if-exists", /has no metadata/);
    deepEqual([...Deno.readDirSync(folder)], []);

    await Deno.writeTextFile(`${folder}/recovery-point-offset-checkpoint`, "");
    await rejected("create a", /has no metadata/);

    await Deno.mkdir(`${folder}/coordinator/version-2`, { recursive: true });
    await Deno.writeTextFile(
      `${folder}/coordinator/zoo.cfg.dynamic.0`,
      "server.1=a:2:3\nserver.2=b:2:3",
    );
    await rejected("list", /one of several controllers/);
    await rejected("create a", /one of several controllers/);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("rotating one mechanism warns that the other keeps the old password", () =>
  withSites({}, async ({ a }) => {
    await a.kq("user create u");
    const { stderr } = await a.attempt(
      "user rotate u --mechanism SCRAM-SHA-512",
    );
    match(stderr, /old password stays valid for SCRAM-SHA-256/);
    equal((await a.attempt("user rotate u")).stderr, "");
  }));

Deno.test("apply prunes the nodes' user only with --force", () =>
  withKraftWorld({ 1: "broker,controller", 2: "broker" }, async (world) => {
    world.settingsOf = () => ({
      "listener.security.protocol.map":
        "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
      "sasl.mechanism.controller.protocol": "SCRAM-SHA-256",
      "listener.name.controller.sasl.enabled.mechanisms": "SCRAM-SHA-256",
      "listener.name.controller.scram-sha-256.sasl.jaas.config":
        'org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="secret";',
    });
    await world.start();
    await world.untilSettled();
    const apply = (stdin: string, flags: string) =>
      runCommand(`apply - -b n1:9092 ${flags}`.split(" "), {
        host: world.host,
        stdin,
      });
    const pruned = await apply("users: []", "--prune --yes");
    equal(pruned.exitCode, 3, pruned.stderr);
    equal((await apply("users: []", "--prune --force --dry-run")).exitCode, 6);
    const updated = await apply(
      "users: [{name: node, password: {env: P}}]",
      "--update-passwords --dry-run",
    );
    match(updated.stderr, /a different password locks them out/);
  }));
