// The file of --undo-file.

import { readWhole } from "../../platform/host/replace_file.ts";
import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { NOTHING_TO_UNDO } from "./undo.ts";
import { folderOf } from "../../platform/host/paths.ts";

const EMPTY_SCRIPT_BYTES_MAX = 65_536;

/** A repeated command must not replace the only record of the original state. */
export function checkUndoPath(
  { host: { disk } }: CommandContext,
  path: string,
): void {
  const found = disk.stat(path);
  if (
    path === "-" || found?.isDirectory ||
    !disk.stat(folderOf(path))?.isDirectory
  ) {
    throw new UsageError(
      `--undo-file: expected a file in an existing directory, got ${
        JSON.stringify(path)
      }`,
    );
  }
  if (found === null || found.sizeBytes === 0) return;
  const script = found.sizeBytes <= EMPTY_SCRIPT_BYTES_MAX &&
    readWhole(disk, path);
  if (script && decodeUtf8Lossy(script).endsWith(`\n${NOTHING_TO_UNDO}\n`)) {
    return;
  }
  throw new ExitError(
    ExitCode.REFUSED,
    `--undo-file: ${path} exists, and may hold the undo of an earlier change: choose another name, or omit the flag to continue that change; nothing was changed`,
  );
}

/** Writes in place, so that a file which the user has prepared keeps its permissions. */
export async function writeUndoFile(
  { host: { disk } }: CommandContext,
  path: string,
  script: string,
): Promise<void> {
  const bytes = encodeUtf8(script);
  const file = disk.open(path, "create");
  try {
    file.writeAt(bytes, 0);
    file.truncate(bytes.length);
    await file.sync();
  } finally {
    file.close();
  }
}
