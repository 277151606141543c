// Maps a group id or a transactional id to its partition of an internal topic.

const INT32_MIN = -0x8000_0000;

/** Java's `String.hashCode`. */
function javaHash(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) {
    hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0;
  }
  return hash;
}

/** The partition of a key; every broker of the cluster computes the same one. */
export function partitionOfKey(key: string, partitionCount: number): number {
  const hash = javaHash(key);
  return (hash === INT32_MIN ? 0 : Math.abs(hash)) % partitionCount;
}
