// The machine's own checksum, for the commands that may move many records.

import { speedUpCrc32c } from "../../platform/base/crc32c.ts";
import { processorCrc32c } from "../../platform/host/linux/crc32c.ts";

/** Loading takes as long as the checksums of about this many records. */
const RECORD_COUNT_MIN = 2000;

let isLoaded = false;

/** @param recordCount How many records the command has moved so far. */
export function useNativeCodecs(recordCount: number): void {
  if (isLoaded || recordCount < RECORD_COUNT_MIN) return;
  isLoaded = true;
  speedUpCrc32c(processorCrc32c());
}
