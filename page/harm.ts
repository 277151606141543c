// Accepts a change's harm only if the user has seen it in a preview.

import type { CallFlags } from "../core/platform/base/command_call.ts";

/** The flag that a dry run says its change needs, if any. */
export function acceptanceOf(notes: readonly string[]): CallFlags {
  return Object.fromEntries(notes.flatMap((note) => {
    const flag = /^note: this change needs --(yes|force):/.exec(note)?.[1];
    return flag === undefined ? [] : [[flag, true]];
  }));
}
