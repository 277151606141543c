// Makes sure that a test presses each button of the page. A run fails if it sees a button that is
// not listed here, or does not press one that is listed for it.

import { deepEqual } from "node:assert/strict";

/** By the suite that presses them. `N` is a number, and `X` a name. */
const BUTTONS: Readonly<Record<string, readonly string[]>> = {
  run: [
    "(column heading)",
    "(topic)",
    "Add ACL",
    "Browse messages",
    "Check",
    "Create",
    "Create user",
    "Delete the group",
    "Delete the topic",
    "Delete these records for good",
    "Delete user",
    "Export as ndjson",
    "Export decoded ndjson",
    "I have saved it",
    "Log in",
    "Log out",
    "Newer records",
    "Older records",
    "Preview",
    "Preview a redrive of X",
    "Preview the change",
    "Preview the deletion",
    "Preview the increase",
    "Preview the purge",
    "Produce",
    "Produce without the schema",
    "Redrive N record",
    "Register",
    "Remove ACL",
    "Resend",
    "Reset N offset",
    "Save",
    "Search",
    "Stop",
    "Undelete X",
    "Undo",
  ],
  changes: ["Refresh", "Undo anyway", "Undo the earlier change"],
  controls: [
    "Add the partitions",
    "Cancel the export",
    "Copy",
    "Decode these records",
    "First page",
    "Remove it anyway",
    "Repeat",
    "Resend anyway",
    "Reset, wherever the group is",
    "Show more",
    "Undo, wherever the group is",
  ],
  searches: ["Search the stored bytes"],
  site: ["Rotate password"],
};

const MARK = "buttons: ";

/** For the browser: at each click, and every second, it logs the page's buttons. */
export const WATCH_BUTTONS: string = `{
  const BUTTON = "button, a.button";
  const labelOf = (each) =>
    each.closest("th") ? "(column heading)" : each.closest(".offers") ? "(topic)" : each.textContent;
  const report = (pressed) => console.debug("${MARK}" + JSON.stringify({
    pressed: pressed ? [labelOf(pressed)] : [],
    shown: [...new Set([...document.querySelectorAll(BUTTON)].map(labelOf))],
  }));
  addEventListener("click", ({ target }) => report(target.closest(BUTTON)), true);
  setInterval(report, 1000);
}`;

const seen = { shown: new Set<string>(), pressed: new Set<string>() };

/** Takes a line of the browser's console. */
export function noteButtons(line: string): void {
  if (!line.startsWith(MARK)) return;
  const labels = JSON.parse(line.slice(MARK.length));
  for (const state of ["shown", "pressed"] as const) {
    for (const label of labels[state]) seen[state].add(patternOf(label));
  }
}

function patternOf(label: string): string {
  return label.trim().replace(/^(Undelete|Preview a redrive of) .*/, "$1 X")
    .replace(/ [\d,]+ (offset|record)s?$/, " N $1").replace("Copied", "Copy");
}

/** Call it after all steps of a suite. */
export function checkButtons(suite: string): void {
  const listed = new Set(Object.values(BUTTONS).flat());
  deepEqual({
    notListed: [...seen.shown.difference(listed)],
    notPressed: [...new Set(BUTTONS[suite]).difference(seen.pressed)],
  }, { notListed: [], notPressed: [] });
}
