// Sequence numbers count a producer's records per partition, from 0 to 2^31 - 1, and then
// wrap around.
//
// Source: KIP-98.

/** The sequence number `delta` records after another, or before it if `delta` is negative. */
export function sequenceAfter(sequence: number, delta: number): number {
  return (sequence + delta) & 0x7fff_ffff;
}
