// The order of text in bounded queries: by code point, as SQLite and Parquet order UTF-8.

/** Only between these do UTF-16 units and code points have a different order. */
const HIGH_UNIT = /[\ud800-\uffff]/;

export function compareCodePoints(a: string, b: string): number {
  if (!HIGH_UNIT.test(b)) return a < b ? -1 : a === b ? 0 : 1;
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
