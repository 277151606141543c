// Rows of the table of releases: a cluster as a whole, which has one broker here.

import { ExitCode } from "../../../core/tools/cli/exit_code.ts";
import { deepStrictEqual, match } from "node:assert/strict";
import { CommandError } from "./release_commands.ts";
import type { ReleaseRow } from "./release_rows.ts";

export const clusterRows: readonly ReleaseRow[] = [
  {
    feature: "cluster health; wait cluster",
    run: async (scene) => {
      await scene.kq(["wait", "cluster", "--healthy", "--brokers", "1"]);
      await scene.kq(["cluster", "health"]);
    },
  },
  {
    feature: "cluster restart-order",
    run: async (scene) => {
      const args = ["cluster", "restart-order", "-o", "name"];
      match((await scene.ending(ExitCode.REFUSED, args)).out, /^1$/m);
    },
  },
  {
    feature: "broker demote; promote; catch-up",
    since: "2.4",
    run: async (scene) => {
      await scene.kq(["broker", "catch-up", "1"]);
      deepStrictEqual(await scene.json(["broker", "promote", "1"]), []);
      const { err } = await scene.ending(1, ["broker", "demote", "1"]);
      match(err, /no other replica is in sync/);
    },
  },
  {
    feature: "broker add; drain; remove; replace",
    since: "2.4",
    run: async (scene) => {
      const add = ["broker", "add", "1", "--dry-run"];
      deepStrictEqual(await scene.json(add), []);
      for (const verb of ["drain", "remove"]) {
        const words = ["broker", verb, "1"];
        const said = await scene.ending(ExitCode.REFUSED, words);
        if (!said.err.includes("start another broker first")) {
          throw new CommandError(words, said);
        }
      }
      await scene.ending(ExitCode.NOT_FOUND, ["broker", "replace", "1", "2"]);
    },
  },
];
