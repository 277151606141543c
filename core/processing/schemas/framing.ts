// The framing of registry serializers: a zero byte, the 32-bit schema id, then the payload.
//
// Source: Confluent's documentation, "Wire format".

export const FRAME_BYTES = 5;

/** The schema id at the start of a key or value, or `null` if it is not framed. */
export function schemaIdOf(bytes: Uint8Array): number | null {
  if (bytes.length < FRAME_BYTES || bytes[0] !== 0) return null;
  return bytes[1] << 24 | bytes[2] << 16 | bytes[3] << 8 | bytes[4];
}

export function framed(
  id: number,
  payload: Uint8Array,
  allocate: (size: number) => Uint8Array = (size) => new Uint8Array(size),
): Uint8Array {
  const bytes = allocate(FRAME_BYTES + payload.length);
  for (let at = 1; at < FRAME_BYTES; at++) bytes[at] = id >>> (32 - 8 * at);
  bytes.set(payload, FRAME_BYTES);
  return bytes;
}

/** Registries count their ids from 1, so a much larger number is other binary data. */
const LIKELY_ID_MAX = 2 ** 24;

/** For a hint to the user: the id of bytes that look as if they had a schema, or `null`. */
export function likelySchemaId(bytes: Uint8Array | null): number | null {
  const id = bytes === null ? null : schemaIdOf(bytes);
  return id !== null && id > 0 && id < LIKELY_ID_MAX ? id : null;
}

/** The size of a Java long. Each one from 2^24 to 2^56 begins like a schema id. */
export const LONG_BYTES = 8;

/** As `likelySchemaId`, for bytes that no flag or subject declares to have a schema: a long has none. */
export function undeclaredSchemaId(bytes: Uint8Array | null): number | null {
  return bytes?.length === LONG_BYTES ? null : likelySchemaId(bytes);
}
