// On Windows, a new file gets the permissions of its folder. By default, only the user's
// profile is closed to other users.

import { folderOf, isWithin, normalPath, resolvePath } from "../paths.ts";

let hasWarned = false;

/** Warns once if a file with a secret is outside the user's profile. */
export function warnIfUnprotected(path: string): void {
  if (hasWarned) return;
  const folded = (each: string): string =>
    normalPath(resolvePath(Deno.cwd(), each)).toLowerCase();
  const profile = Deno.env.get("USERPROFILE");
  // TEMP often has the short form of the profile's name.
  if (profile && isWithin(folded(realPath(path)), folded(realPath(profile)))) {
    return;
  }
  hasWarned = true;
  Deno.stderr.writeSync(new TextEncoder().encode(
    `warning: on Windows, kq cannot keep other users from reading the secrets in "${
      folderOf(path)
    }"; ` +
      "use a folder in your user profile, or restrict this one with icacls\n",
  ));
}

function realPath(path: string): string {
  try {
    return Deno.realPathSync(path);
  } catch {
    return path; // Some virtual drives cannot resolve paths.
  }
}
