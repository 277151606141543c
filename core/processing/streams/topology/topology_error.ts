// The error for a topology that cannot be built.

/** Names the operator, topic or store, and says what to change. */
export class TopologyError extends Error {
  override readonly name = "TopologyError";
}
