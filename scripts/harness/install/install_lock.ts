// Serializes installs across concurrent runs, so that none sees another's partial
// download.

/**
 * Runs `install` while no other process installs into `cache`.
 *
 * @param cache A directory, created if it is missing.
 */
export async function whileAlone<T>(
  cache: string,
  install: () => Promise<T>,
): Promise<T> {
  await Deno.mkdir(cache, { recursive: true });
  const file = await Deno.open(`${cache}/.install-lock`, {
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
