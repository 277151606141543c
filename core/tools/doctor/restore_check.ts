// The check of kq doctor for restores that have not finished.

import {
  RESTORE_FIX,
  unfinishedRestores,
} from "../topics/unfinished_restores.ts";
import type { Check } from "./check.ts";

export const restoreCheck: Check = {
  name: "restores",
  ofCluster: async ({ admin, topics }) =>
    (await unfinishedRestores(admin, topics.map(({ name }) => name))).map((
      what,
    ) => ({
      what,
      why: "consumers read incomplete topics",
      mend: RESTORE_FIX,
    })),
};
