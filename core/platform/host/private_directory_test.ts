import { deepStrictEqual } from "node:assert/strict";
import { denoHost } from "./deno_host.ts";
import { nodeDatabases } from "./node/databases.ts";

Deno.test("other users cannot enter a new folder for logs or state", {
  ignore: Deno.build.os === "windows",
}, () => {
  const { disk } = denoHost();
  const folder = Deno.makeTempDirSync({ prefix: "kq-test-" });
  const umask = Deno.umask(0o022);
  try {
    Deno.mkdirSync(`${folder}/existing`);
    for (const name of ["existing", "parent/logs"]) {
      disk.makeDirectory(`${folder}/${name}`);
    }
    disk.makeDirectory(`${folder}/certs`, "public");
    nodeDatabases().open(`${folder}/state/0_0.db`).close();
    const expected = {
      "existing": "755",
      "parent": "750",
      "parent/logs": "750",
      "certs": "755",
      "state": "750",
    };
    const modes = Object.keys(expected).map((name) => [
      name,
      (Deno.statSync(`${folder}/${name}`).mode! & 0o777).toString(8),
    ]);
    deepStrictEqual(Object.fromEntries(modes), expected);
  } finally {
    Deno.umask(umask);
    Deno.removeSync(folder, { recursive: true });
  }
});
