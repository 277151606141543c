// Lists of equivalent HTTP servers, as in `schema.registry.url`.

/** Parses comma-separated URLs. A password may contain a comma. `null` if one is not HTTP or HTTPS. */
export function parseHttpUrls(text: string): URL[] | null {
  const urls = text.split(/,(?=\s*https?:\/\/)/i).map((each) =>
    URL.parse(each.trim())
  );
  const isValid = (url: URL | null): url is URL =>
    url !== null && /^https?:$/.test(url.protocol) && !url.host.includes(",");
  return urls.every(isValid) ? urls : null;
}
