// The type of a kq doctor check, and how checks are run.

import { isDenied } from "../inventory/read_errors.ts";
import { asError, isUnsupported } from "../../client/client_error.ts";
import type { LoadedBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import type { LoadedCoordinatorConfig } from "../../platform/config/coordinator/coordinator_config_load.ts";
import type { ContainerSetup } from "../images/container_setup.ts";
import type { Membership } from "../../ensemble/membership.ts";
import type { Host } from "../../platform/host/host.ts";
import type { NameService } from "../../platform/host/name_service.ts";
import type { JaasSections } from "../../platform/security/sasl/jaas_logins.ts";
import { type ExaminedCluster, NotAvailableError } from "./examined_cluster.ts";
import { type NotChecked, notCheckedLine } from "../cli/check_result.ts";
import { quoted } from "../../platform/base/command_call.ts";

export interface Finding {
  readonly what: string;
  /** Why it matters. */
  readonly why: string;
  /** The command that fixes it, or else what to do. */
  readonly mend: string;
}

/** Information that is not a problem. */
interface Note {
  readonly note: string;
  /** A figure that a healthy system has too. A table shows it only if it is wide, or has one check. */
  readonly isMeasurement?: true;
}

/** `NotChecked` and an error represent a part that could not be checked; only an error may fail the command. */
export type Findings = readonly (Finding | Note | NotChecked | Error)[];

/** A broker's configuration, and the machine that is to run it. */
export interface ExaminedFile extends LoadedBrokerConfig {
  readonly path: string;
  readonly host: Host;
  readonly names: NameService;
  /** `null` without `--from-env`. */
  readonly container: ContainerSetup | null;
  /** Reads the JAAS file that `KAFKA_OPTS` names. */
  readonly readJaas: () => JaasSections;
}

/** A coordinator's configuration. */
export interface ExaminedZooCfg extends LoadedCoordinatorConfig {
  readonly path: string;
  readonly host: Host;
  readonly membership: Membership | null;
}

/** The inputs available to the checks. */
export interface Examined {
  readonly file?: ExaminedFile;
  readonly zooCfg?: ExaminedZooCfg;
  readonly cluster?: ExaminedCluster;
}

export interface Check {
  readonly name: string;
  /** True if it affects the exit code only when `--only` names it. */
  readonly isAdvisory?: boolean;
  readonly ofFile?: (file: ExaminedFile) => Findings | Promise<Findings>;
  readonly ofZooCfg?: (file: ExaminedZooCfg) => Findings | Promise<Findings>;
  readonly ofCluster?: (cluster: ExaminedCluster) => Promise<Findings>;
}

/** A row of the report. */
export type Outcome = {
  readonly check: string;
  /** `skipped`: it cannot be determined here. `failed`: the request for it failed. */
  readonly status: "ok" | "found" | "skipped" | "failed";
  readonly what: string | null;
  readonly why: string | null;
  readonly mend: string | null;
  /** The request failed for lack of a permission. Is not printed. */
  readonly isDenied?: true;
  /** As in a note. Is not printed. */
  readonly isMeasurement?: true;
};

/** Runs checks concurrently; a check with nothing to examine produces no row. */
export async function examine(
  checks: readonly Check[],
  { file, zooCfg, cluster }: Examined,
): Promise<Outcome[]> {
  const all = await Promise.all(checks.map(async (check) => {
    const { name, ofFile, ofZooCfg, ofCluster } = check;
    const looks: (() => Findings | Promise<Findings>)[] = [];
    if (file && ofFile) looks.push(() => ofFile(file));
    if (zooCfg && ofZooCfg) looks.push(() => ofZooCfg(zooCfg));
    if (cluster && ofCluster) looks.push(() => ofCluster(cluster));
    if (looks.length === 0) return [];
    return outcomesOf(name, await ofEach(looks, (look) => look()));
  }));
  return all.flat();
}

/** Without duplicates, because brokers often report the same finding. */
export function outcomesOf(check: string, findings: Findings): Outcome[] {
  const ok = {
    check,
    status: "ok",
    what: null,
    why: null,
    mend: null,
  } as const;
  const rows = findings.map((each): Outcome => {
    if ("note" in each) {
      const { note: what, ...rest } = each;
      return { ...ok, what, ...rest };
    }
    if (!(each instanceof Error)) {
      return "mend" in each
        ? { check, status: "found", ...each }
        : { ...ok, status: "skipped", what: notCheckedLine(each) };
    }
    const isUnknown = each instanceof NotAvailableError || isUnsupported(each);
    const status = isUnknown ? "skipped" : "failed";
    return {
      ...ok,
      status,
      what: each.message,
      ...isDenied(each) && { isDenied: true },
    };
  });
  if (rows.length === 0) return [ok];
  return [...new Map(rows.map((row) => [row.what, row])).values()];
}

/** An outcome that is still reported, but does not fail the command. */
export function asAdvice(outcome: Outcome): Outcome {
  const { check, status, what, why, mend } = outcome;
  if (status === "failed") return { ...outcome, status: "skipped" };
  if (status !== "found") return outcome;
  return outcomesOf(check, [{ note: `${what}; ${why}. Fix: ${mend}` }])[0];
}

/** Checks several items concurrently; one failure does not hide the others. */
export async function ofEach<T>(
  items: Iterable<T>,
  look: (item: T) => Findings | Promise<Findings>,
): Promise<Findings> {
  const all = await Promise.all([...items].map(async (item) => {
    try {
      return await look(item);
    } catch (error) {
      return [asError(error)];
    }
  }));
  return all.flat();
}

/** @param lines As a server logs them at startup: the problem, then the fix. */
export function openFindings(who: string, lines: readonly string[]): Findings {
  return lines.map((line) => {
    const [what, ...fix] = line.split("; ");
    return {
      what: `${who}: ${what}`,
      why: "any client that reaches it can access the data",
      mend: fix.join("; "),
    };
  });
}

/** A command with an untrusted name as its argument, safe to paste into a shell. */
export function commandOn(command: string, name: string): string {
  return `${command} ${name.startsWith("-") ? "-- " : ""}${quoted(name)}`;
}

export const DAY_MS = 86_400_000;
