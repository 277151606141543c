// The flag of the commands that write Parquet.

import { UsageError } from "../usage_error.ts";

export const parquetFlags = {
  "output-to": {
    kind: "text",
    value: "PATH|URL",
    doc:
      "With -o parquet: write to this .parquet file or folder, local or s3://",
  },
} as const;

export function checkParquetFlags(
  flags: { readonly output: string; readonly "output-to": string | undefined },
): void {
  if (flags["output-to"] !== undefined && flags.output !== "parquet") {
    throw new UsageError("--output-to needs -o parquet");
  }
}
