import { deepEqual } from "node:assert/strict";
import { commands } from "../../commands/mod.ts";
import {
  type Grant,
  type TenantWorld,
  withTenants,
} from "../../core/testing/fixtures/tenant_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { COMMAND_ROWS, type CommandRow } from "./command_rows.ts";
import { checkRow, unmatchedRows } from "./needs.ts";
import { writeFileUnsynced } from "../../core/log/replace_file.ts";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";

await loadLazyModules();

Deno.test("every command has a row in the permission table", () => {
  const example =
    '{ needs: "Describe Topic", args: "@t" }, or null if it sends no request to a broker';
  deepEqual(
    unmatchedRows(
      commands.map(({ name }) => name),
      COMMAND_ROWS,
      "command_rows.ts",
      example,
    ),
    [],
  );
});

async function prepare(
  world: TenantWorld,
  name: string,
  row: CommandRow,
  prefix: string,
) {
  const { args = [], stdin = "", before = [], shows = "" } = row;
  const named = (text: string) => text.replaceAll("@", prefix);
  const usesGroup = /Group/.test(row.needs);
  for (
    const line of [
      "topic create @t",
      "produce @t",
      ...usesGroup ? ["offset seek @g @t 1 --execute"] : [],
      ...before,
    ]
  ) {
    await world.must("admin", named(line), '{"n":1}');
  }
  const words = [
    ...name.split(" "),
    ...typeof args === "string" ? args.split(" ") : args,
  ].map(named);
  // The grants name single topics and groups, so others may be hidden.
  const { flags } =
    (await commands.find((each) => each.name === name)!.load()).default;
  if ("allow-hidden" in flags) words.push("--allow-hidden");
  const attempt = async (grants: readonly Grant[]) => {
    await world.setGrants("alice", grants);
    const { exitCode, stdout, stderr } = await world.kq("alice", words, {
      stdin: named(stdin),
    });
    if (row.failsWith?.test(stderr)) return null;
    return exitCode === 0 && stdout.includes(named(shows))
      ? null
      : `exit code ${exitCode}: ${stderr}`;
  };
  return { prefix, attempt };
}

for (const [name, row] of Object.entries(COMMAND_ROWS)) {
  if (row === null || typeof row === "string") continue;
  Deno.test(`kq ${name} needs exactly its documented permissions`, () =>
    withTenants(row.brokerCount ?? 1, {}, async (world) => {
      writeFileUnsynced(
        world.cluster.host(1).disk,
        "/int.avsc",
        encodeUtf8('"int"'),
      );
      let count = 0;
      deepEqual(
        await checkRow(
          row.needs,
          () => prepare(world, name, row, `a${++count}-`),
        ),
        [],
      );
    }));
}
