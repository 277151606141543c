// What the commands that issue certificates share.

import { DAY_MS } from "../../platform/base/units.ts";
import { type Clock, HostError } from "../../platform/host/host.ts";
import {
  type Authority,
  type CertificateWish,
  knownAuthority,
} from "../../platform/security/tls/issue.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { resolveFolder } from "../../platform/host/paths.ts";

export const AUTHORITY_DAYS = 3650;

export const validityFlags = {
  days: {
    kind: "whole",
    min: 1,
    max: AUTHORITY_DAYS,
    default: 825,
    value: "N",
    doc: "Validity of the certificates; the CA is valid for ten years",
  },
} as const;

/** It begins a day early, to allow for clock skew. */
export function validity(
  clock: Clock,
  days: number,
): Pick<CertificateWish, "validFromMs" | "validToMs"> {
  const nowMs = clock.wallMs();
  return { validFromMs: nowMs - DAY_MS, validToMs: nowMs + days * DAY_MS };
}

export function absolute(context: CommandContext, path: string): string {
  return resolveFolder(context.process.workingDirectory, path);
}

/** The CA in a directory; `null` if there is none. */
export function readAuthority(
  { host }: CommandContext,
  directory: string,
): Authority | null {
  const [certificate, privateKey] = ["ca.crt", "ca.key"].map((name) => {
    const path = `${directory}/${name}`;
    if (host.disk.stat(path) === null) return null;
    return new TextDecoder().decode(host.readFile(path));
  });
  if (certificate === null && privateKey === null) return null;
  try {
    return knownAuthority(host, {
      certificate: certificate ?? "",
      privateKey: privateKey ?? "",
    });
  } catch (error) {
    if (error instanceof HostError) throw error;
    throw new ExitError(
      ExitCode.REFUSED,
      `${directory}/ca.crt and ca.key are not a matching certificate and ` +
        "private key: use another directory",
    );
  }
}
