// Reads the text of /metrics back, strictly.

import { ok } from "node:assert/strict";

const LABEL = /(\w+)="(?:[^"\\\n]|\\["\\n])*"/g;

/** Values by `name{label="…",…}`, the labels sorted. */
export function samplesOf(text: string): Map<string, number> {
  const samples = new Map<string, number>();
  for (const line of text.split("\n")) {
    if (line === "" || line.startsWith("#")) continue;
    const [, name, inside = "", value] =
      /^(\w+)(?:\{(.*)\})? (\S+)$/s.exec(line) ?? [];
    const labels = [...inside.match(LABEL) ?? []];
    ok(
      name !== undefined && labels.join() === inside,
      `This is no sample: ${line}`,
    );
    const key = inside === "" ? name : `${name}{${labels.sort().join()}}`;
    ok(!samples.has(key), `${key} comes twice`);
    samples.set(key, Number(value.replace("Inf", "Infinity")));
  }
  return samples;
}

/** The kinds of samples there are: `name{label,…}`. */
export function shapesOf(keys: Iterable<string>): Set<string> {
  return new Set(Array.from(keys, (key) => key.replace(LABEL, "$1")).sort());
}
