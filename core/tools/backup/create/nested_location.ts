// Recognizes a new location that lies inside another one.

import {
  type ObjectStore,
  ObjectStoreError,
} from "../../../platform/objects/object_store.ts";
import { openObjectStore } from "../../../platform/objects/open_store.ts";
import type { CommandContext } from "../../cli/command.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError } from "../../cli/usage_error.ts";
import { timeOfId } from "../format/manifest.ts";
import { FOLDERS, MANIFESTS, type Repository } from "../format/repository.ts";

/** A folder named `backups` may be large without being a location's. */
const KEYS_MAX = 20;

/**
 * @param url As it was given, with the parameters of a bucket.
 * @throws {ExitError} If it is in one of the other location's own folders.
 */
export async function checkNotNested(
  context: CommandContext,
  url: string,
  repository: Repository,
): Promise<void> {
  if (await hasBackups(repository.store) !== false) return;
  const isBucket = url.startsWith("s3://");
  const query = isBucket ? /\?.*/.exec(url)?.[0] ?? "" : "";
  const names = repository.absoluteUrl.split("/");
  for (
    let count = names.length - 1;
    count >= (isBucket ? 3 : 2) && names[count] !== "..";
    count--
  ) {
    if (names[count] === ".") continue;
    const outer = await openObjectStore(
      names.slice(0, count).join("/") + query,
      {
        host: context.host,
        env: (name) => context.process.env(name),
      },
    );
    if (!await hasBackups(outer).finally(() => outer.close())) continue;
    const found =
      `${repository.url} is inside the backup location ${outer.url}`;
    if (!FOLDERS.includes(`${names[count]}/`)) {
      return context.note(`warning: ${found}`);
    }
    throw new ExitError(
      ExitCode.REFUSED,
      `${found}: use that location, or one outside it`,
    );
  }
}

/** `null` if the store cannot be listed. */
async function hasBackups(store: ObjectStore): Promise<boolean | null> {
  try {
    let count = 0;
    for await (const { key } of store.list(MANIFESTS)) {
      if (timeOfId(key.slice(MANIFESTS.length)) !== null) return true;
      if (++count === KEYS_MAX) break;
    }
    return false;
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error;
    return null;
  }
}
