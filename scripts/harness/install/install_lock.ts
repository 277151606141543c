// Serializes installs across concurrent runs, so that none sees another's partial
// download.

import { dirname } from "node:path";

/**
 * Runs `install` while no other process installs `target`. Other installs do not wait.
 *
 * @param target A path in the cache; the lock file is created beside it.
 */
export async function whileAlone<T>(
  target: string,
  install: () => Promise<T>,
): Promise<T> {
  await Deno.mkdir(dirname(target), { recursive: true });
  const file = await Deno.open(`${target}.lock`, {
    create: true,
    write: true,
  });
  try {
    await file.lock(true);
    return await install();
  } finally {
    file.close(); // Closing the file releases the lock.
  }
}
