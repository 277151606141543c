// A signed assertion (JWT) that a client presents to a token endpoint in place of a secret.
//
// Source: RFC 7523; KIP-1139 (as the grant), KIP-1258 (as the client's credentials).

import {
  decodeUtf8Lossy,
  encodeBase64Url,
  encodeHex,
  encodeUtf8,
} from "../../base/bytes.ts";
import type { ASSERTION_ROWS } from "../../config/client/assertion_rows.ts";
import type { AdminConfig } from "../../config/client/client_config.ts";
import { ConfigError } from "../../config/config_error.ts";
import type { ClientHost } from "../../host/host.ts";

export type AssertionConfig = Pick<AdminConfig, keyof typeof ASSERTION_ROWS>;

/** Returns the form fields that authenticate one token request. */
export type AssertionFields = (
  host: ClientHost,
) => Promise<Record<string, string>>;

const PREFIX = "sasl.oauthbearer.assertion.";
const KEY_TYPES: Readonly<Record<string, string>> = {
  RS256: "rsa",
  ES256: "ec",
};

/**
 * @returns `null` if no assertion is configured.
 * @throws {ConfigError} If the settings are incomplete.
 */
export function assertionFields(
  config: AssertionConfig,
): AssertionFields | null {
  const file = config["sasl.oauthbearer.assertion.file"];
  const keyFile = config["sasl.oauthbearer.assertion.private.key.file"];
  const isGrant = config["sasl.oauthbearer.jwt.retriever.class"]?.endsWith(
    ".JwtBearerJwtRetriever",
  );
  if (file === null && keyFile === null) {
    if (!isGrant && config["sasl.oauthbearer.assertion.claim.iss"] === null) {
      return null;
    }
    throw invalid(
      "private.key.file",
      `expected a private key to sign the assertion, or ${PREFIX}file, got neither`,
    );
  }
  return async (host): Promise<Record<string, string>> => {
    const assertion = file === null
      ? await signAssertion(config, keyFile!, host)
      : (await readText(host, file)).trim();
    return isGrant
      ? { grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer", assertion }
      : {
        client_assertion_type:
          "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
        client_assertion: assertion,
      };
  };
}

/** The files are read each time, so that a new key needs no restart. */
async function signAssertion(
  config: AssertionConfig,
  keyFile: string,
  host: ClientHost,
): Promise<string> {
  const alg = config["sasl.oauthbearer.assertion.algorithm"].toUpperCase();
  if (!Object.hasOwn(KEY_TYPES, alg)) {
    throw invalid(
      "algorithm",
      `expected RS256 or ES256, got ${JSON.stringify(alg)}`,
    );
  }
  const template = await readTemplate(
    host,
    config["sasl.oauthbearer.assertion.template.file"],
  );
  const nowSeconds = Math.floor(host.clock.wallMs() / 1000);
  const signed = [{ ...template.header, alg, typ: "JWT" }, {
    iss: config["sasl.oauthbearer.assertion.claim.iss"] ?? undefined,
    sub: config["sasl.oauthbearer.assertion.claim.sub"] ?? undefined,
    aud: config["sasl.oauthbearer.assertion.claim.aud"] ?? undefined,
    ...template.payload,
    iat: nowSeconds,
    exp: nowSeconds + config["sasl.oauthbearer.assertion.claim.exp.seconds"],
    nbf: nowSeconds - config["sasl.oauthbearer.assertion.claim.nbf.seconds"],
    ...config["sasl.oauthbearer.assertion.claim.jti.include"] &&
      { jti: encodeHex(host.randomBytes(16)) },
  }].map((part) => encodeBase64Url(encodeUtf8(JSON.stringify(part)))).join(".");

  const { createPrivateKey, sign } = process.getBuiltinModule("node:crypto");
  const pem = await readText(host, keyFile);
  const passphrase = config["sasl.oauthbearer.assertion.private.key.passphrase"]
    ?.reveal();
  let key;
  try {
    key = createPrivateKey({ key: pem, format: "pem", passphrase });
  } catch {
    throw invalid(
      "private.key.file",
      `${keyFile} has no PEM private key, or its passphrase is wrong`,
    );
  }
  if (key.asymmetricKeyType !== KEY_TYPES[alg]) {
    throw invalid(
      "algorithm",
      `${alg} does not match the ${key.asymmetricKeyType} key in ${keyFile}`,
    );
  }
  const signature = sign("sha256", encodeUtf8(signed), {
    key,
    dsaEncoding: "ieee-p1363",
  });
  return `${signed}.${encodeBase64Url(signature)}`;
}

async function readTemplate(
  host: ClientHost,
  path: string | null,
): Promise<{ header?: object; payload?: object }> {
  const text = path === null ? "{}" : await readText(host, path);
  try {
    const { header, payload } = JSON.parse(text);
    return { header, payload };
  } catch {
    throw invalid("template.file", `${path} is not a JSON object`);
  }
}

async function readText(host: ClientHost, path: string): Promise<string> {
  return decodeUtf8Lossy(await host.readFile(path));
}

function invalid(suffix: string, reason: string): ConfigError {
  return new ConfigError(`${PREFIX}${suffix}: ${reason}`, {
    key: PREFIX + suffix,
  });
}
