// Detects whether standard error is connected to the systemd journal.
//
// Source: systemd.exec(5), $JOURNAL_STREAM.

/** @param stream `DEVICE:INODE`. It is compared, because programs whose output goes elsewhere inherit it too. */
export function isJournal(stream: string | undefined): boolean {
  if (!stream) return false;
  try {
    const { dev, ino } = Deno.statSync("/proc/self/fd/2");
    return stream === `${dev}:${ino}`;
  } catch {
    return false;
  }
}
