// Compares the library's declarations with those of a release.

import type { Offers } from "../offers.ts";

/** One line for each released fact that no longer holds. A removed member is one line. */
export function breaksOf(released: Offers, now: Offers): string[] {
  const gone = Object.keys(released).filter((place) =>
    !Object.hasOwn(now, place)
  );
  const isWithin = (place: string, outer: string) =>
    place.startsWith(outer) && /^\W/.test(place.slice(outer.length));
  return Object.entries(released).flatMap(([place, facts]) => {
    if (gone.includes(place)) {
      return gone.some((outer) => isWithin(place, outer))
        ? []
        : [`${place} is gone`];
    }
    return facts.filter((fact) => !now[place].includes(fact))
      .map((fact) => `${place}: "${fact}" no longer holds`);
  });
}
