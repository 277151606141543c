// Standard input as lines of UTF-8.

import { KIB } from "../base/units.ts";
import type { Process } from "./host.ts";

/** Yields each complete line until the input ends. */
export async function* inputLines(input: Process): AsyncGenerator<string> {
  const bytes = new Uint8Array(64 * KIB);
  const decoder = new TextDecoder();
  for (let rest = "";;) {
    const count = await input.readStdin(bytes);
    if (count === null) return;
    const text = decoder.decode(bytes.subarray(0, count), { stream: true });
    const lines = (rest + text).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
}
