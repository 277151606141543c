// A coordinator's TLS settings: `ssl.` for clients and `ssl.quorum.` between servers,
// with the same names under each prefix.
//
// Source: ZooKeeper 3.8 documentation, "Encryption, Authentication, Authorization
// Options".

import type { ConfigRow, ConfigRows } from "../row.ts";

const text = (doc: string) =>
  ({ type: "string", default: null, importance: "medium", doc }) as const;
const list = (doc: string) =>
  ({ type: "list", default: null, importance: "low", doc }) as const;
const secret = (doc: string) =>
  ({ type: "password", default: null, importance: "medium", doc }) as const;
const flag = <const D extends boolean>(isOn: D, doc: string) =>
  ({ type: "boolean", default: isOn, importance: "medium", doc }) as const;

const KEY_STORE =
  "Keystore with the private key and certificate: JKS, PKCS12 or PEM.";
const TRUST_STORE =
  "Truststore with the trusted certificates: JKS, PKCS12 or PEM.";
const PASSWORD = "Password of the file.";
const PASSWORD_PATH = "File with that password.";
const TYPE = "Format of the file; detected from its contents.";
const PROTOCOLS = "Enabled TLS versions.";
const PROTOCOL = "TLSv1.3 disables TLS 1.2, unless enabledProtocols is set.";
const CIPHERS = "Accepted only if it excludes nothing that kq offers.";
const HOSTS = "Whether host names are verified against certificates.";
const CLIENT_AUTH: ConfigRow & { readonly type: "string" } = {
  type: "string",
  default: "need",
  oneOf: ["need", "want", "none"],
  ignoreCase: true,
  importance: "medium",
  doc:
    "Whether a client certificate (mTLS) is required, requested or not used.",
};

/** The rows of the TLS settings. */
export const coordinatorRowsTls = {
  "X509AuthenticationProvider.superUser": text(
    "Certificate subject of the super user, who bypasses ACLs.",
  ),
  "admin.forceHttps": flag(
    false,
    "Whether the admin server uses HTTPS, with the keystore of ssl.quorum.",
  ),
  "client.portUnification": flag(
    false,
    "Whether clientPort also accepts TLS connections.",
  ),
  "portUnification": flag(
    false,
    "Whether quorum ports accept both TLS and plaintext, for migrating an " +
      "ensemble to TLS.",
  ),
  "secureClientPort": {
    type: "int",
    default: null,
    min: 0,
    max: 65535,
    importance: "high",
    doc: "Port for clients with TLS; 0 for any free one.",
  },
  "secureClientPortAddress": text(
    "Address of secureClientPort; if unset, all interfaces.",
  ),
  "ssl.ciphersuites": list(CIPHERS),
  "ssl.clientAuth": CLIENT_AUTH,
  "ssl.enabledProtocols": list(PROTOCOLS),
  "ssl.hostnameVerification": flag(true, HOSTS),
  "ssl.keyStore.location": text(KEY_STORE),
  "ssl.keyStore.password": secret(PASSWORD),
  "ssl.keyStore.passwordPath": text(PASSWORD_PATH),
  "ssl.keyStore.type": text(TYPE),
  "ssl.protocol": text(PROTOCOL),
  "ssl.quorum.ciphersuites": list(CIPHERS),
  "ssl.quorum.clientAuth": CLIENT_AUTH,
  "ssl.quorum.enabledProtocols": list(PROTOCOLS),
  "ssl.quorum.hostnameVerification": flag(true, HOSTS),
  "ssl.quorum.keyStore.location": text(KEY_STORE),
  "ssl.quorum.keyStore.password": secret(PASSWORD),
  "ssl.quorum.keyStore.passwordPath": text(PASSWORD_PATH),
  "ssl.quorum.keyStore.type": text(TYPE),
  "ssl.quorum.protocol": text(PROTOCOL),
  "ssl.quorum.trustStore.location": text(TRUST_STORE),
  "ssl.quorum.trustStore.password": secret(PASSWORD),
  "ssl.quorum.trustStore.passwordPath": text(PASSWORD_PATH),
  "ssl.quorum.trustStore.type": text(TYPE),
  "ssl.trustStore.location": text(TRUST_STORE),
  "ssl.trustStore.password": secret(PASSWORD),
  "ssl.trustStore.passwordPath": text(PASSWORD_PATH),
  "ssl.trustStore.type": text(TYPE),
  "sslQuorum": flag(false, "Whether servers use TLS between each other."),
} as const satisfies ConfigRows;
