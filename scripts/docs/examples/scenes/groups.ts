// What the examples of docs/start/groups.md assume.

import type { Shell } from "../shell.ts";

export async function scene(shell: Shell): Promise<void> {
  await shell.broker();
  // The lag time, which may pass a minute.
  shell.masks.push(/(\d+m )?[\d.]+(ms|s|m)(?= +-$)/g);
}
