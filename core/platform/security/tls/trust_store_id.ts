// A broker that rejects a new CA identifies its new trust store, so that `kq broker reload` can
// tell whether all brokers have the same CAs. The error message is the only field for that id.

import { crc32 } from "../../base/crc32.ts";
import { derOf, pemBlocks } from "./pem.ts";

/** @param authorities The trust store as PEM; `null` for the system's. */
export function withTrustStoreId(
  message: string,
  authorities: string | null,
): string {
  const id = pemBlocks(authorities ?? "")
    .reduce((sum, { text }) => (sum + crc32(derOf(text))) >>> 0, 0);
  return `${message} [trust store ${id.toString(16)}]`;
}

/** The id that `withTrustStoreId` added to a message, if there is one. */
export function trustStoreIdOf(message: string): string | null {
  return /\[trust store ([0-9a-f]+)\]/.exec(message)?.[1] ?? null;
}
