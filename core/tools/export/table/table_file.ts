// Recognizes a file of an export's table by its footer.

import type { ObjectStore } from "../../../platform/objects/object_store.ts";
import {
  type ParquetFile,
  readFooter,
} from "../../../processing/sql/parquet/parquet_file.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError } from "../../cli/usage_error.ts";
import { METADATA_KEY, type TableMetadata } from "./spellings.ts";

/** @returns `null` for any other Parquet file. */
export function tableMetadataOf(
  { source, metadata }: ParquetFile,
): TableMetadata | null {
  const text = metadata.get(METADATA_KEY);
  const found: TableMetadata | null = text ? JSON.parse(text) : null;
  if (found === null || found.version === 1) return found;
  throw new ExitError(
    ExitCode.FAILED,
    `cannot read ${source.name}: a newer kq wrote it; upgrade kq`,
  );
}

export async function tableOfObject(
  store: ObjectStore,
  key: string,
): Promise<TableMetadata | null> {
  const name = `${store.url}/${key}`;
  const file = await readFooter({
    name,
    sizeBytes: (await store.stat(key))?.sizeBytes ?? 0,
    read: (position, sizeBytes) => store.get(key, { position, sizeBytes }),
  }).catch((error) => {
    throw "kind" in error ? error : new ExitError(
      ExitCode.FAILED,
      `cannot read ${name}, which shows the form of this export: ${error.message}`,
    );
  });
  return tableMetadataOf(file);
}
