// A coordinator's SASL settings, for clients and between servers.
//
// Source: ZooKeeper 3.8 documentation, "Encryption, Authentication, Authorization
// Options".

import type { ConfigRows } from "../row.ts";

const flag = (doc: string) =>
  ({ type: "boolean", default: false, importance: "medium", doc }) as const;

/** The rows of the authentication settings. */
export const coordinatorRowsLogins = {
  "SASLAuthenticationProvider.superPassword": {
    type: "password",
    default: null,
    importance: "low",
    doc: "Password of the SASL user super; overrides the JAAS file.",
  },
  "enforce.auth.enabled": flag(
    "Whether clients must authenticate with one of enforce.auth.schemes.",
  ),
  "enforce.auth.schemes": {
    type: "list",
    default: [],
    oneOf: ["sasl", "x509", "digest", "ip"],
    importance: "medium",
    doc: "Authentication schemes that satisfy enforce.auth.enabled.",
  },
  "quorum.auth.enableSasl": flag(
    "Whether SASL authentication between servers is enabled.",
  ),
  "quorum.auth.learner.saslLoginContext": {
    type: "string",
    default: "QuorumLearner",
    importance: "low",
    doc: "JAAS section with this server's user and password.",
  },
  "quorum.auth.learnerRequireSasl": flag(
    "Whether this server authenticates to the others.",
  ),
  "quorum.auth.server.saslLoginContext": {
    type: "string",
    default: "QuorumServer",
    importance: "low",
    doc: "JAAS section with the users of the other servers.",
  },
  "quorum.auth.serverRequireSasl": flag(
    "Whether other servers must authenticate to this one.",
  ),
  "sasl.serverconfig": {
    type: "string",
    default: "Server",
    importance: "low",
    doc: "JAAS section with the users that clients authenticate as.",
  },
  "security.strict": flag(
    "Whether startup fails if a port is open to the network without " +
      "authentication.",
  ),
  "sessionRequireClientSASLAuth": flag(
    "Whether clients must authenticate with SASL.",
  ),
} as const satisfies ConfigRows;
