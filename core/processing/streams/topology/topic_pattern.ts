// Topics that a source names by a regular expression.

/** Whether an expression matches all of a topic's name. */
export function matchesWhole(pattern: RegExp, topic: string): boolean {
  const flags = pattern.flags.replace(/[gy]/g, "");
  return new RegExp(`^(?:${pattern.source})$`, flags).test(topic);
}
