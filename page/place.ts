// The current location, as `#/SCREEN?NAME=VALUE`. Every view, including a search, has a
// URL.

import { useLayoutEffect, useState } from "preact/hooks";

export type Params = Readonly<Record<string, string | undefined>>;

export function link(screen: string, params: Params = {}): string {
  const given = Object.entries(params).flatMap(([name, value]) =>
    value ? [[name, value]] : []
  );
  return `#/${screen}${given.length > 0 ? "?" : ""}${new URLSearchParams(
    given,
  )}`;
}

export function usePlace(): { screen: string; params: Params } {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    const follow = () => {
      setHash(location.hash);
      scrollTo(0, 0);
    };
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  const [, screen = "", query] = /^#\/(\w*)(.*)/.exec(hash) ?? [];
  return { screen, params: Object.fromEntries(new URLSearchParams(query)) };
}
