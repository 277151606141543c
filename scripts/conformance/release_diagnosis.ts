// Rows of the table of releases: kq doctor and kq top.

import { deepStrictEqual, ok } from "node:assert/strict";
import { type CommandScene, eventually } from "./release_commands.ts";
import type { ReleaseRow } from "./release_rows.ts";

/** A topic of three records, and a group of its name that has read none. */
async function leaveUnread(scene: CommandScene, name: string): Promise<void> {
  await scene.kq(["produce", name, "-p", "0"], "a\nb\nc\n");
  const to = ["--topic", name, "--to-earliest", "--execute"];
  await scene.kq(["offset", "reset", name, ...to]);
}

export const diagnosisRows: readonly ReleaseRow[] = [{
  feature: "doctor",
  run: async (scene) => {
    await leaveUnread(scene, "examined");
    const { out } = await scene.ending(1, ["doctor", "-o", "json"]);
    const rows: Record<string, string | null>[] = JSON.parse(out);
    deepStrictEqual(rows.filter(({ status }) => status === "failed"), []);
    deepStrictEqual(
      rows.filter(({ what }) => what?.includes("examined"))
        .map(({ check }) => check),
      ["replication", "idle-groups"],
    );
  },
}, {
  feature: "top",
  run: async (scene) => {
    await leaveUnread(scene, "watched");
    const top = ["top", "--once", "--filter", "watched", "--interval", "1s"];
    const slowly = ["produce", "watched", "-p", "0", "--rate", "20"];
    await eventually(async () => {
      const [{ topics, groups }] = await Promise.all([
        scene.json<Record<string, Record<string, number>[]>>(top),
        scene.kq(slowly, "x\n".repeat(40)),
      ]);
      ok(topics[0].recordsPerSecond > 0);
      ok(groups[0].lag > 3 && groups[0].lagPerSecond > 0);
    });
  },
}];
