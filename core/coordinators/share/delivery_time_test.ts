import { equal } from "node:assert/strict";
import { deliveryTimeOf } from "./delivery_time.ts";

const timeOf = (text: string) =>
  deliveryTimeOf([{ key: "at", value: new TextEncoder().encode(text) }], "at");

Deno.test("a delivery time is read in the forms that common tools print", () => {
  const timeMs = Date.UTC(2030, 0, 1, 9);
  for (
    const text of [
      `${timeMs}`,
      "2030-01-01T09:00Z",
      "2030-01-01t09:00:00.000z",
      "2030-01-01 09:00:00+00:00",
      "2030-01-01 10:00:00+01",
      "2030-01-01T14:30:00+0530",
      "2030-01-01T04:00:00,000000000-05:00",
    ]
  ) equal(timeOf(text), timeMs, text);
});

Deno.test("a delivery time without a zone, or out of range, is invalid", () => {
  for (
    const text of [
      "2030-01-01T09:00:00",
      "2030-01-01",
      "2030-13-01 09:00Z",
      "soon",
    ]
  ) {
    equal(timeOf(text), NaN, text);
  }
});
