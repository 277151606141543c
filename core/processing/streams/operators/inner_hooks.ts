import type { Serde } from "../serde.ts";

/**
 * The asynchronous hooks of a serde whose bytes contain the bytes of another serde.
 *
 * @param wrap Builds the outer serde. Its `decode` is used to find the inner bytes.
 */
export function innerHooks(
  inner: Serde<unknown>,
  wrap: (inner: Serde<unknown>) => Serde<unknown>,
): Pick<Serde<unknown>, "prepare" | "refresh" | "prepareDecode"> {
  return {
    prepare: inner.prepare?.bind(inner),
    refresh: inner.refresh?.bind(inner),
    prepareDecode: inner.prepareDecode && ((encoded, topic) => {
      const parts: Uint8Array[] = [];
      const collector = wrap({
        encode: inner.encode,
        decode: (part) => parts.push(part),
      });
      for (const bytes of encoded) {
        try {
          collector.decode(bytes, topic);
        } catch {
          // The record fails again in its turn, where it can be skipped.
        }
      }
      return inner.prepareDecode!(parts, topic);
    }),
  };
}
