// NONE: no key columns, and no key.

import type { Format } from "./format.ts";

const NOTHING = new Uint8Array(0);

export const none: Format = {
  name: "NONE",
  forKeys: true,
  forValues: false,
  wraps: "never",
  whyNot: (columns) =>
    columns.length === 0
      ? null
      : `NONE has no key columns; ${columns[0].name} needs another KEY_FORMAT`,
  reader: () => ({ open() {}, read: () => null }),
  writer: () => () => NOTHING,
};
