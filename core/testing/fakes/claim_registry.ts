// A cluster's records of its object stores, in memory.

import type {
  ClaimRecord,
  ClaimRegistry,
} from "../../platform/objects/store_claim.ts";

export function memoryClaimRegistry(
  records: readonly ClaimRecord[] = [],
): ClaimRegistry {
  let current = { records, version: 0 };
  return {
    read: () => Promise.resolve(current),
    write: ({ records, version }) => {
      if (version !== current.version) return Promise.resolve("conflict");
      current = { records, version: version + 1 };
      return Promise.resolve("written");
    },
  };
}
