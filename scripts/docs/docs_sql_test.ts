// The SQL test in docs/develop/sql.md passes.

import { equal } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";

const page = await Deno.readTextFile(
  new URL("../../docs/develop/sql.md", import.meta.url),
);

Deno.test("the test in docs/develop/sql.md passes", async () => {
  const file = await Deno.makeTempFile({ suffix: ".sql" });
  const [, text] = page.matchAll(/```sql\n([^]*?)```/g).find(([block]) =>
    block.includes("ASSERT")
  )!;
  await Deno.writeTextFile(file, text);
  const { stdout } = await runCommand(["sql", "test", file]);
  equal(stdout, "ok      large orders\n1 passed, 0 failed\n");
  await Deno.remove(file);
});
