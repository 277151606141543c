// Text as PowerShell and Excel save it: Deno encodes to UTF-8 only.

/** Encodes as UTF-16; there is a byte order mark only if the text begins with one. */
export function encodeUtf16(
  text: string,
  order: "little" | "big" = "little",
): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(text.length * 2);
  const view = new DataView(bytes.buffer);
  for (let i = 0; i < text.length; i++) {
    view.setUint16(i * 2, text.charCodeAt(i), order === "little");
  }
  return bytes;
}
