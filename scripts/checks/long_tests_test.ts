import { fileURLToPath } from "node:url";
import { deepStrictEqual } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { dirname } from "node:path/posix";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const long = Deno.readTextFileSync(`${ROOT}scripts/checks/long_tests.txt`)
  .trimEnd().split("\n").filter((line) => !line.startsWith("#"));

Deno.test("the list of long tests names only test files that exist", () => {
  deepStrictEqual(
    long.filter((path) =>
      !path.endsWith("_test.ts") || !existsSync(ROOT + path)
    ),
    [],
  );
});

Deno.test("every product folder with long tests also has quick ones", () => {
  const uncovered = long.map((path) => dirname(path))
    .filter((folder) => !/^(scripts|core\/testing)\//.test(folder))
    .filter((folder) =>
      !readdirSync(ROOT + folder).some((name) =>
        name.endsWith("_test.ts") && !long.includes(`${folder}/${name}`)
      )
    );
  deepStrictEqual(uncovered, []);
});
