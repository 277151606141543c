// Users type and read times in the browser's zone. Commands and URLs get instants, which mean the
// same to everybody.

import { readDateTime } from "../core/tools/cli/expressions/date_time.ts";
import {
  formatMoment,
  parseDuration,
} from "../core/tools/cli/expressions/time_expression.ts";
import { moment } from "./format.ts";

export const TIME_EXAMPLE = "-15m or 2026-05-01 12:00";

const ZONE = /Z$|UTC|GMT|(?:[:T]|\d{8})[\d:.,]+ ?[+-]\d\d/i;
const INSTANT = /^\d{4}-\d\d-\d\dT[\d:]{8}(\.\d{3})?Z$/;
/** A text in quotes, or a comparison of the timestamp with its literal. */
const IN_CONDITION =
  /"(?:[^"\\]|\\.)*"|'[^']*'|(?<![^\s(!&|])(timestamp\s*[=!<>]+\s*)("[^"]*"|'[^']*'|[^\s()"'&|=<>~]+(?: \d\d?:[\d:.]+)?)/g;

/** Turns a date, or a time of today, into an instant. Other text, such as a duration, is for the command to judge. */
export function withZone(typed: string): string {
  const text = typed.trim();
  const padded = text.replace(/(?<=^|[ T])(?=\d:\d\d)/, "0");
  const today = /^\d\d:/.test(padded) ? moment(Date.now()).slice(0, 11) : "";
  const reading = readDateTime(today + padded);
  if (reading === null || "reason" in reading) return text;
  const time = new Date(reading.timestampMs);
  return formatMoment(
    ZONE.test(text)
      ? time.getTime()
      : Date.parse(time.toISOString().slice(0, -1)),
  );
}

/** As `withZone`, and a duration becomes the instant that long before `nowMs`. */
export function instantOf(typed: string, nowMs: number): string {
  const text = typed.trim().replace(/^@/, "");
  const agoMs = parseDuration(text.replace(/^-/, ""));
  return agoMs === null
    ? withZone(text)
    : formatMoment(Math.max(nowMs - nowMs % 1000 - agoMs, 0));
}

/** An instant as the user would type it. It stays in UTC if the local clock shows that time twice. */
export function localText(instant: string): string {
  const [found, fraction = ""] = INSTANT.exec(instant) ?? [];
  const local = found && moment(Date.parse(found)) + fraction;
  return local && withZone(local) === instant ? local : instant;
}

/** Converts each time that a condition compares the timestamp with. */
export function withTimes(
  condition: string,
  convert: (time: string) => string,
): string {
  return condition.replaceAll(
    IN_CONDITION,
    (all, start?: string, literal = "") => {
      if (start === undefined) return all;
      const time = literal.replace(/^(["'])(.*)\1$/, "$2");
      const converted = convert(time);
      return converted === time ? all : `${start}"${converted}"`;
    },
  );
}
