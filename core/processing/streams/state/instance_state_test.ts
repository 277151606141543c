import { deepEqual, notEqual } from "node:assert/strict";
import { nodeDatabases } from "../../../platform/host/node/databases.ts";
import { InstanceState } from "./instance_state.ts";
import { MemoryDatabases } from "../../../testing/fixtures/memory_databases.ts";

Deno.test("applications whose ids differ only in case keep their own state on a file system that ignores case", () => {
  const memory = new MemoryDatabases();
  const run = (applicationId: string): string => {
    const instance = new InstanceState({
      databases: {
        open: (path) => memory.open(path.toLowerCase()),
        list: (directory) => memory.list(directory.toLowerCase()),
        rename: (path, to) =>
          memory.rename(path.toLowerCase(), to.toLowerCase()),
        remove: (path) => memory.remove(path.toLowerCase()),
      },
      directory: "/state",
      applicationId,
      onWarning: () => {},
      randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
    });
    instance.close();
    return instance.directory.toLowerCase();
  };
  const directories = ["orders", "Orders"].map(run);
  notEqual(directories[0], directories[1]);
  deepEqual(["Orders", "orders"].map(run), directories.toReversed());
});

Deno.test("each unreadable state file is set aside under a new name", () => {
  const directory = Deno.makeTempDirSync();
  const instance = new InstanceState({
    databases: nodeDatabases(),
    directory,
    applicationId: "app",
    onWarning() {},
    randomBytes: (count) => new Uint8Array(count),
  });
  const contents = ["first", "second"].map((text) => text.repeat(200));
  for (const content of contents) {
    Deno.writeTextFileSync(`${instance.directory}/0_0.db`, content);
    instance.open("0_0").close();
  }
  deepEqual(
    [1, 2].map((i) =>
      Deno.readTextFileSync(`${instance.directory}/0_0.set-aside-${i}.db`)
    ),
    contents,
  );
  deepEqual(instance.tasks(), ["0_0"]);
  instance.close();
  Deno.removeSync(directory, { recursive: true });
});

Deno.test("an instance warns of existing state that all users can read", {
  ignore: Deno.build.os === "windows",
}, () => {
  const directory = Deno.makeTempDirSync();
  const folder = `${directory}/app/kq`;
  const warnings = (): string[] => {
    const lines: string[] = [];
    new InstanceState({
      databases: nodeDatabases()!,
      directory,
      applicationId: "app",
      onWarning: (line) => lines.push(line),
      randomBytes: (count) => new Uint8Array(count),
    }).close();
    return lines;
  };
  Deno.chmodSync(directory, 0o755);
  deepEqual(warnings(), []);
  // As 1.0.0 created them.
  for (const path of ["..", ".", "1", "1/instance.db"]) {
    Deno.chmodSync(`${folder}/${path}`, 0o755);
  }
  deepEqual(warnings(), [
    `all users of this machine can read the state in ${folder}; run chmod o-rwx ${folder}`,
  ]);
  Deno.chmodSync(folder, 0o750);
  deepEqual(warnings(), []);
  Deno.removeSync(directory, { recursive: true });
});
