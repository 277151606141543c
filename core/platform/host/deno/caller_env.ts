// The environment for a user's command: the one that kq was called with. kq's launchers set
// variables for the runtime, which would also apply to a command that runs on Deno.

/** A launcher that changes NAME first sets KQ_CALLER_NAME: to `=VALUE`, or empty if NAME was unset. */
const SAVED = "KQ_CALLER_";

/**
 * Reverts the launcher's changes in this process, whose runtime has already read them. Passing
 * a copy to the command instead would drop the variables that are not UTF-8.
 */
export function restoreCallerEnv(): void {
  for (const [key, saved] of Object.entries(Deno.env.toObject())) {
    if (!key.startsWith(SAVED)) continue;
    const name = key.slice(SAVED.length);
    Deno.env.delete(key);
    if (saved === "") Deno.env.delete(name);
    else Deno.env.set(name, saved.slice(1));
  }
}
