// Hive's partition folders, `NAME=VALUE`, which hold a column of the files below them.

/** The values of the folders above one file, by name. */
export type FolderValues = ReadonlyMap<string, string | null>;

/** Reads Hive's escapes, and its name for NULL. Only a name that a slash follows is a folder. */
export function folderValues(path: string): FolderValues {
  const decoded = (text: string) =>
    text.replaceAll(
      /(%[\da-f]{2})+/gi,
      (escapes) => Buffer.from(escapes.replaceAll("%", ""), "hex").toString(),
    );
  return new Map(
    path.matchAll(/(?<=^|\/)([^/=]+)=([^/]*)\//g).map((
      [, name, text],
    ) => [
      decoded(name),
      text === "__HIVE_DEFAULT_PARTITION__" ? null : decoded(text),
    ]),
  );
}

/** Whether all files have integers for this name: no leading zeros, and at most 18 digits, which always fit. */
export function isIntegerFolder(
  name: string,
  folders: readonly FolderValues[],
): boolean {
  return folders.flatMap((values) => values.get(name) ?? [])
    .every((text) => /^(0|-?[1-9]\d{0,17})$/.test(text));
}
