// What the examples of docs/operate/deploy.md assume.

import { startNodes } from "../setups.ts";
import type { Shell } from "../shell.ts";

export async function scene(shell: Shell): Promise<void> {
  await startNodes(shell, 3);
}
