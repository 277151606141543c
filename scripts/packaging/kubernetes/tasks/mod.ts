// Each task installs its own release, so it can run alone.

import type { Tasks } from "../scene.ts";
import { restartTasks } from "./restarts.ts";
import { scalingTasks } from "./scaling.ts";
import { securityTasks } from "./security.ts";
import { valueTasks } from "./values.ts";

export const TASKS: Tasks = {
  ...restartTasks,
  ...scalingTasks,
  ...securityTasks,
  ...valueTasks,
};
