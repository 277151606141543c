// Warnings about a program's own code, from the parts of the library that have no host.

const reported = new Set<string>();

/**
 * Emits a process warning with the name `kq`.
 *
 * @param kind Only the first warning of each kind is emitted.
 */
export function warnOnce(line: string, kind: string = line): void {
  if (reported.has(kind)) return;
  reported.add(kind);
  process.emitWarning(line, "kq");
}
