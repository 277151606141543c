// Whether other users of the machine can read the records in a folder. kq 1.0.0 and Apache Kafka
// create folders that they can enter.

const OTHERS_READ = 0o004;
const OTHERS_ENTER = 0o001;

/**
 * Whether every user can reach and read a file with this suffix, at any depth of a folder.
 * Never on Windows, which has no modes, or in kq's image, which cannot see the folders above a volume.
 */
export function hasReadableFiles(folder: string, suffix: string): boolean {
  const files = process.getBuiltinModule("node:fs");
  const { dirname } = process.getBuiltinModule("node:path");
  const allows = (path: string, bit: number): boolean =>
    ((files.statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & bit) !== 0;
  const isReachable = (path: string): boolean =>
    allows(path, OTHERS_ENTER) &&
    (dirname(path) === path || isReachable(dirname(path)));
  const search = (path: string): boolean =>
    allows(path, OTHERS_ENTER) &&
    files.readdirSync(path, { withFileTypes: true }).some((entry) =>
      entry.isDirectory()
        ? search(`${path}/${entry.name}`)
        : entry.name.endsWith(suffix) &&
          allows(`${path}/${entry.name}`, OTHERS_READ)
    );
  // A folder that this user cannot reach does not exist for it.
  return process.platform !== "win32" && files.existsSync(folder) &&
    search(folder) && process.env.KQ_IMAGE === undefined &&
    isReachable(files.realpathSync(folder));
}
