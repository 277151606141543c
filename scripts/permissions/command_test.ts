import { deepEqual } from "node:assert/strict";
import { commands } from "../../commands/mod.ts";
import {
  type Grant,
  type TenantWorld,
  withTenants,
} from "../../core/testing/fixtures/tenant_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import {
  COMMAND_CASES,
  CONSOLE_CASES,
  type PermissionCase,
  sampleArguments,
} from "./command_cases.ts";
import { COMMAND_SCENES, SCENE_PREFIX, withDenials } from "./command_scenes.ts";
import { runInConsole, withConsole } from "./console_scene.ts";
import { ALLOWED_CALLS } from "../../core/broker/features/console/allowed_calls.ts";
import type { CommandResult } from "../../core/testing/fixtures/command_world.ts";
import { checkRow, grantsOf } from "./needs.ts";
import { writeFileUnsynced } from "../../core/platform/host/replace_file.ts";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { COMMAND_PERMISSIONS } from "./command_permissions.ts";
import type { Permissions } from "../../core/tools/cli/permissions.ts";

await loadLazyModules();

type Row = PermissionCase & Permissions;

Deno.test("every command declares its permissions", () =>
  deepEqual(
    commands.map(({ name }) => name).filter((name) =>
      COMMAND_PERMISSIONS[name] === undefined
    ),
    [],
  ));

Deno.test("every case belongs to a command that declares permissions", () =>
  deepEqual(
    Object.keys(COMMAND_CASES).filter((name) => !COMMAND_PERMISSIONS[name]),
    [],
  ));

/** Runs a command as alice, with these words after its name. */
type Run = (words: string[], stdin: string) => Promise<CommandResult>;

async function prepare(
  world: TenantWorld,
  row: Row,
  prefix: string,
  run: Run,
) {
  const { args = [], stdin = "", before = [], shows = "", logs = "" } = row;
  const named = (text: string) => text.replaceAll("@", prefix);
  const usesGroup = /Group/.test(row.needs);
  for (
    const line of [
      "topic create @t -r 1",
      "produce @t",
      ...usesGroup ? ["offset seek @g @t 1 --execute"] : [],
      ...before,
    ]
  ) {
    await world.must("admin", named(line), '{"n":1}');
  }
  const words = (typeof args === "string" ? args.split(" ") : args).map(named);
  const attempt = async (grants: readonly Grant[]) => {
    await world.setGrants("alice", grants);
    const { exitCode, stdout, stderr } = await run(words, named(stdin));
    if (row.failsWith?.test(stderr)) return null;
    return exitCode === 0 && stdout.includes(named(shows)) &&
        stderr.includes(named(logs))
      ? null
      : withDenials(
        `exit code ${exitCode}: ${stderr}`,
        world.cluster.broker(1),
      );
  };
  return { prefix, attempt };
}

async function check(world: TenantWorld, row: Row, run: Run) {
  writeFileUnsynced(
    world.cluster.host(1).disk,
    "/int.avsc",
    encodeUtf8('"int"'),
  );
  let count = 0;
  deepEqual(
    await checkRow(row.needs, () => prepare(world, row, `a${++count}-`, run)),
    [],
  );
}

for (const { name, load } of commands) {
  const { permissions, args, flags } = (await load()).default;
  if (!permissions) continue;
  const row: Row = {
    ...permissions,
    args: sampleArguments(args),
    ...COMMAND_CASES[name],
  };
  Deno.test(`kq ${name} needs exactly its documented permissions`, async () => {
    const attempt = COMMAND_SCENES[name];
    if (attempt !== undefined) {
      const scene = Promise.resolve({ prefix: SCENE_PREFIX, attempt });
      return deepEqual(
        await checkRow(row.needs, () => scene, row.hasSpare),
        [],
      );
    }
    // The grants name single topics and groups, so others may be hidden.
    const more = "allow-hidden" in flags ? ["--allow-hidden"] : [];
    await withTenants(
      row.brokerCount ?? 1,
      {},
      (world) =>
        check(
          world,
          row,
          (words, stdin) =>
            world.kq("alice", [...name.split(" "), ...words, ...more], {
              stdin,
            }),
        ),
    );
  });
}

/** Their plans and checks of disk space and replicas try to read more, whether or not there is an undo. */
const READ_MORE = ["apply", "broker add", "broker drain", "reassign execute"];

for (const { name, load } of commands) {
  const { permissions, args, flags } = (await load()).default;
  if (!("undo-file" in flags) || name in COMMAND_SCENES) continue;
  if (READ_MORE.includes(name)) continue;
  const row: Row = {
    ...permissions!,
    args: sampleArguments(args),
    ...COMMAND_CASES[name],
  };
  const more = "allow-hidden" in flags ? ["--allow-hidden"] : [];
  Deno.test(`kq ${name} reads its undo without a denial`, () =>
    withTenants(row.brokerCount ?? 1, {}, async (world) => {
      const { attempt } = await prepare(
        world,
        row,
        "a-",
        (words, stdin) =>
          world.kq("alice", [...name.split(" "), ...words, ...more], { stdin }),
      );
      deepEqual(await attempt(grantsOf(row.needs, "a-")), null);
      deepEqual(
        world.cluster.broker(1).lines.filter((line) =>
          line.startsWith("Denied User:alice")
        ),
        [],
      );
    }));
}

for (const name of ALLOWED_CALLS.keys()) {
  Deno.test(`the console runs kq ${name} with exactly its user's permissions`, () =>
    withConsole((world, https) =>
      check(
        world,
        {
          ...COMMAND_PERMISSIONS[name]!,
          ...COMMAND_CASES[name],
          ...CONSOLE_CASES[name],
        },
        (words, stdin) => runInConsole(https, name, words, stdin),
      )
    ));
}
