// Rows of the table of releases: searches, and cluster summaries.

import { match, strictEqual } from "node:assert/strict";
import type { ReleaseRow } from "./release_rows.ts";

export const surveyRows: readonly ReleaseRow[] = [
  {
    feature:
      "consume --where; broker list; topic list --usage; group list --lag",
    run: async (scene) => {
      const kq = (line: string, input?: string) =>
        scene.kq(line.split(" "), input);
      await kq("produce surveyed -p 0", '{"id":1}\n{"id":2}\n');
      strictEqual(
        await kq("consume surveyed --until-end --where value.id>1"),
        '{"id":2}\n',
      );
      match(
        await kq("broker list -o ndjson"),
        /"leaderCount":[1-9].*"problems":\[/,
      );
      match(
        await kq("topic list surveyed --usage -o ndjson"),
        /"unavailableCount":0/,
      );
      await kq("consume surveyed --group surveyor -n 1");
      // Before 0.10.1 a group without members is not listed.
      match(
        await kq("group list surveyor --lag -o ndjson"),
        /^$|"group":"surveyor"/,
      );
    },
  },
];
