// Extracts values from the XML responses of S3 and STS, whose elements do not nest within
// elements of the same name.

const ENTITIES: Readonly<Record<string, string>> = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
};

/** The raw content of each element with this name. */
export function xmlElements(xml: string, name: string): string[] {
  return xml.split(`<${name}>`).slice(1).flatMap((rest) => {
    const end = rest.indexOf(`</${name}>`);
    return end < 0 ? [] : [rest.slice(0, end)];
  });
}

/** The text of the first element with this name; `null` if there is none. */
export function xmlText(xml: string, name: string): string | null {
  return xmlElements(xml, name)[0]?.replace(
    /&(?:#x([\da-f]{1,4})|#(\d{1,4})|(amp|lt|gt|quot|apos));/gi,
    (_, hex, decimal, entity) =>
      ENTITIES[entity] ??
        String.fromCharCode(hex ? parseInt(hex, 16) : Number(decimal)),
  ) ?? null;
}
