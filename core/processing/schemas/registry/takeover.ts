// What kq would do differently from the registry that wrote a `_schemas` topic.

import { shortened } from "../errors.ts";
import { LEVELS, MODES, parseProblem } from "./registry_rules.ts";
import type { RegistryState } from "./registry_state.ts";

export interface TakeoverIssue {
  readonly what: string;
  readonly effect: string;
  /** True if the clients of the registry notice no difference. */
  readonly isHarmless: boolean;
}

const APPLIED_SETTINGS = [
  "subject",
  "compatibilityLevel",
  "normalize",
  "alias",
  "offset",
  "ts",
];

export function takeoverIssues(state: RegistryState): TakeoverIssue[] {
  const issues: TakeoverIssue[] = [];
  const add = (what: string, effect: string, isHarmless = false) =>
    issues.push({ what, effect, isHarmless });
  const nameOf = (subject: string | null) =>
    subject === null ? "the registry" : `subject ${shortened(subject)}`;
  for (const problem of state.problems.values()) {
    add(problem, "kq's registry does not serve what it cannot interpret");
  }
  for (const stored of state.versions(null, true)) {
    const name = `version ${stored.version} of ${nameOf(stored.subject)}`;
    const problem = parseProblem(state, stored, false);
    if (problem !== null) {
      add(
        `${name} cannot be parsed: ${problem}`,
        "kq serves its text, but cannot decode its records or compare new versions with it",
      );
    }
    if (stored.ruleSet !== undefined && !stored.deleted) {
      add(
        `${name} has a rule set`,
        "kq serves rules, but its commands, SQL and validation do not run them",
        true,
      );
    }
  }
  for (
    const [subject, latest] of new Map(
      state.versions(null).map((each) => [each.subject, each]),
    )
  ) {
    const problem = parseProblem(state, latest, true);
    if (problem === null || parseProblem(state, latest, false) !== null) {
      continue;
    }
    add(
      `the latest schema of ${nameOf(subject)} is not valid: ${problem}`,
      "kq accepts its next version, but rejects such a schema in a new subject",
      true,
    );
  }
  for (const [subject, config] of state.configs) {
    const ignored = Object.keys(config).filter((name) =>
      config[name] !== false && !APPLIED_SETTINGS.includes(name)
    );
    if (ignored.length > 0) {
      add(
        `${nameOf(subject)} sets ${ignored.join(", ")}`,
        "kq keeps these settings but does not apply them",
      );
    }
    if (!LEVELS.includes(String(config.compatibilityLevel ?? "NONE"))) {
      add(
        `${
          nameOf(subject)
        } has the unknown compatibility level ${config.compatibilityLevel}`,
        "kq checks both directions, as for FULL",
      );
    }
  }
  for (const [subject, mode] of state.modes) {
    if (!MODES.includes(mode)) {
      add(`${nameOf(subject)} is in mode ${mode}`, "kq treats it as READONLY");
    } else if (mode !== "READWRITE") {
      add(
        `${nameOf(subject)} is in mode ${mode}`,
        "serializers cannot register a next version until the mode is READWRITE",
        true,
      );
    }
  }
  return issues;
}
