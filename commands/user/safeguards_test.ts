// Changes to users that would not have the intended effect.

import { deepEqual, equal, match } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";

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
