// What the examples of docs/start/questions.md assume.

import { startNodes } from "../setups.ts";
import type { Shell } from "../shell.ts";

export async function scene(shell: Shell): Promise<void> {
  await startNodes(shell, 4);
  // The group coordinator, producer ids, the lag time, and a rate.
  shell.masks.push(
    /(?<=(consumer|Empty) +)\d/,
    /^\d+(?= +- +- )/,
    /(\d+m )?[\d.]+(ms|s|m)(?= +-$)/,
    /(?<= MB +)[\d.]+/,
  );
}
