// Turns the library's errors into messages with a remedy.

import { HostError } from "../../host/host.ts";
import { KerberosError } from "../../host/kerberos.ts";
import { SaslError } from "../sasl/mechanism.ts";

export const CLOCK_SKEW =
  "the clocks of the client, the broker and the KDC differ by more than Kerberos allows (clockskew, 5 minutes by default): synchronize them with NTP";

/** The realm of a complete principal. */
export function realmOf(principal: string): string {
  return principal.slice(principal.lastIndexOf("@") + 1);
}

/**
 * Explains a failed request for a ticket.
 *
 * @param principal The client for a TGT, or else the service.
 * @returns A `HostError` if a retry may succeed, or else a `SaslError`.
 */
export function ticketError(
  error: unknown,
  principal: string,
  configPath: string,
): unknown {
  if (!(error instanceof KerberosError)) return error;
  const realm = realmOf(principal);
  switch (error.kind) {
    case "kdcUnreachable":
      return new HostError(
        "other",
        `cannot reach a KDC of the Kerberos realm ${realm} (${error.message}): check that it is running, and its address in ${configPath}`,
      );
    case "unknownClient":
      return new SaslError(
        `the KDC does not know ${principal}: correct the principal, or have it created`,
      );
    case "unknownService":
      return new SaslError(
        `the KDC does not know the service principal ${principal}: check sasl.kerberos.service.name, and connect by the host name in the broker's principal`,
      );
    case "clockSkew":
      return new SaslError(CLOCK_SKEW);
    case "expired":
      // The next attempt gets a new TGT, or reports that there is none.
      return new HostError(
        "other",
        `the Kerberos ticket expired during the request for ${principal}: check this machine's clock`,
      );
    default:
      return new SaslError(
        `cannot get a ticket for ${principal}: ${error.message}; see the KDC's log, or set KRB5_TRACE=/dev/stderr`,
      );
  }
}
