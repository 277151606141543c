// The file of --preview-file.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { writeFileUnsynced } from "../../platform/host/replace_file.ts";
import type { CommandContext } from "./command.ts";

export function writePreview(
  { host, note, preview: recorder }: CommandContext,
  path: string,
): void {
  const preview = recorder?.preview;
  if (preview === undefined) {
    return note("warning: --preview-file has no effect without a dry run");
  }
  const text = `${JSON.stringify(preview, null, 2)}\n`;
  writeFileUnsynced(host.disk, path, encodeUtf8(text));
}
