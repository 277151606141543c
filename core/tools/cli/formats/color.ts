// The colors of states at a terminal.

export type Tone = "good" | "warning" | "bad";

const CODES: Readonly<Record<Tone, number>> = {
  good: 32,
  warning: 33,
  bad: 31,
};

const STATES: readonly (readonly [Tone, RegExp])[] = [
  [
    "good",
    /^(ok|up|controller|copying|online|healthy|stable|running|ready|done|complete(d|commit)?|mirroring|promoted|leader|follower|observer|standalone|same|in sync)$/i,
  ],
  [
    "warning",
    /^(warning|partial|joining|\w*rebalanc\w*|assigning|reconciling|ongoing|prepare\w+|paused|waiting|looking|behind|maintenance|demoted|draining)\b/i,
  ],
  [
    "bad",
    /^(offline|away|bad|stopped|unreachable|down|dead|fenced|failed|error|corrupt|diverged|different|missing|stuck)\b/i,
  ],
];

/** `null` for a state that is neither good nor bad, such as an empty group. */
export function toneOfState(state: string): Tone | null {
  return STATES.find(([, pattern]) => pattern.test(state))?.[0] ?? null;
}

export function colored(
  { hasColor }: { readonly hasColor: boolean },
  tone: Tone | null,
  text: string,
): string {
  return hasColor && tone !== null && text !== ""
    ? `\x1b[${CODES[tone]}m${text}\x1b[0m`
    : text;
}
