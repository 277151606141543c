// Functions of URLs, read by their general form, so that one without a scheme has
// a path but no host.

import type { FunctionRow } from "./table.ts";

const URL_PARTS =
  /^(?:([A-Za-z][\w+.-]*):)?(?:\/\/([^\/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;

interface Parts {
  readonly protocol: string | null;
  readonly host: string | null;
  readonly port: number | null;
  readonly path: string;
  readonly query: string | null;
  readonly fragment: string | null;
}

function partsOf(url: string): Parts {
  const found = URL_PARTS.exec(url);
  if (found === null || /\s/.test(url)) {
    throw new Error(`${JSON.stringify(url)} is no URL`);
  }
  const [
    ,
    protocol = null,
    authority = null,
    path,
    query = null,
    fragment = null,
  ] = found;
  const place = /^(?:.*@)?(\[.*\]|[^:]*)(?::(\d+))?$/.exec(authority ?? "");
  return {
    protocol,
    host: place?.[1] || null,
    port: place?.[2] === undefined ? null : Number(place[2]),
    path: decode(path),
    query: query && decode(query),
    fragment: fragment && decode(fragment),
  };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function part(
  name: string,
  does: string,
  result: string,
  of: (parts: Parts) => string | number | null,
): FunctionRow {
  return {
    signature: `URL_EXTRACT_${name}(STRING) ${result}`,
    does,
    f: (url: string) => of(partsOf(url)),
  };
}

export const urlFunctions: readonly FunctionRow[] = [
  {
    signature: "URL_ENCODE_PARAM(STRING) STRING",
    does: "Encodes a query parameter; a space becomes +",
    f: (text: string) =>
      encodeURIComponent(text).replaceAll("%20", "+")
        .replaceAll(/[!'()~]/g, (character) =>
          `%${character.charCodeAt(0).toString(16).toUpperCase()}`),
  },
  {
    signature: "URL_DECODE_PARAM(STRING) STRING",
    does: "Decodes a query parameter",
    f: (text: string) => decodeURIComponent(text.replaceAll("+", " ")),
  },
  part(
    "FRAGMENT",
    "The fragment, after #",
    "STRING",
    ({ fragment }) => fragment,
  ),
  part("HOST", "The host", "STRING", ({ host }) => host),
  part("PATH", "The path", "STRING", ({ path }) => path),
  part("PORT", "The port, if there is one", "INT", ({ port }) => port),
  part(
    "PROTOCOL",
    "The scheme, before ://",
    "STRING",
    ({ protocol }) => protocol,
  ),
  part(
    "QUERY",
    "The query string, between ? and #",
    "STRING",
    ({ query }) => query,
  ),
  {
    signature: "URL_EXTRACT_PARAMETER(STRING, STRING) STRING",
    does: "A parameter of the query",
    f: (url: string, name: string) => {
      const query = URL_PARTS.exec(url)?.[4];
      if (query === undefined) return null;
      for (const pair of query.split("&")) {
        const [key, ...rest] = pair.split("=");
        if (decode(key) === name) {
          return rest.length === 0 ? null : decode(rest.join("="));
        }
      }
      return null;
    },
  },
];
