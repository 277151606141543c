// The settings of OAuth assertions (KIP-1139, KIP-1258), with Kafka's names and defaults.

const row = <const Type, const Default>(
  type: Type,
  value: Default,
  doc: string,
) => ({ type, default: value, importance: "medium", doc }) as const;

export const ASSERTION_ROWS = {
  "sasl.oauthbearer.assertion.algorithm": row(
    "string",
    "RS256",
    "Signature of the assertion: RS256 or ES256.",
  ),
  "sasl.oauthbearer.assertion.claim.aud": row(
    "string",
    null,
    "The assertion's `aud` claim.",
  ),
  "sasl.oauthbearer.assertion.claim.exp.seconds": row(
    "int",
    300,
    "Seconds until the assertion expires.",
  ),
  "sasl.oauthbearer.assertion.claim.iss": row(
    "string",
    null,
    "The assertion's `iss` claim.",
  ),
  "sasl.oauthbearer.assertion.claim.jti.include": row(
    "boolean",
    false,
    "Whether each assertion has a unique `jti` claim.",
  ),
  "sasl.oauthbearer.assertion.claim.nbf.seconds": row(
    "int",
    60,
    "Seconds in the past from which the assertion is valid.",
  ),
  "sasl.oauthbearer.assertion.claim.sub": row(
    "string",
    null,
    "The assertion's `sub` claim.",
  ),
  "sasl.oauthbearer.assertion.file": row(
    "string",
    null,
    "File with a signed assertion; it is read for each token request.",
  ),
  "sasl.oauthbearer.assertion.private.key.file": row(
    "string",
    null,
    "PEM file with the private key that signs assertions.",
  ),
  "sasl.oauthbearer.assertion.private.key.passphrase": row(
    "password",
    null,
    "Passphrase of that private key.",
  ),
  "sasl.oauthbearer.assertion.template.file": row(
    "string",
    null,
    "JSON file whose `header` and `payload` are added to the assertion.",
  ),
  "sasl.oauthbearer.jwt.retriever.class": row(
    "class",
    null,
    "With Kafka's `JwtBearerJwtRetriever`, the assertion is the grant. Otherwise it replaces the client secret.",
  ),
} as const;
