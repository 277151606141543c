import { deepEqual, notEqual } from "node:assert/strict";
import { InstanceState } from "./instance_state.ts";
import { MemoryDatabases } from "./memory_databases.ts";

Deno.test("applications whose ids differ only in case keep their own state on a file system that ignores case", () => {
  const memory = new MemoryDatabases();
  const run = (applicationId: string): string => {
    const instance = new InstanceState({
      databases: {
        open: (path) => memory.open(path.toLowerCase()),
        list: (directory) => memory.list(directory.toLowerCase()),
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
