// What the examples of docs/operate/nodes.md assume.

import { startNodes, WAIT } from "../setups.ts";
import type { Shell } from "../shell.ts";

export async function scene(shell: Shell): Promise<void> {
  await startNodes(shell, 4);
  await shell.run(
    `kq topic create orders --partitions 4 && kq wait cluster --healthy ${WAIT}`,
  );
}
