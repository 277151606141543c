// The address of a connection's peer.

/** The host of `HOST:PORT`. */
export function hostOf(peer: string): string {
  return peer.replaceAll(/^\[|\]?:\d+$/g, "");
}
