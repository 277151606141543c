// Signing keys do not identify a token's issuer: the tenants of some providers share them.

import type { BrokerConfig } from "../../config/broker/broker_config.ts";
import { ConfigError } from "../../config/config_error.ts";

const ISSUER = "sasl.oauthbearer.expected.issuer";
const ALLOW = "sasl.oauthbearer.allow.unverified.issuer";

/**
 * For the log and `kq doctor`: the problem, a semicolon, and the fix. `null` if there is none.
 *
 * @param config The settings of the listener's OAUTHBEARER mechanism.
 */
export function issuerWarning(
  config: BrokerConfig,
  listener: string,
): string | null {
  return config[ISSUER] !== null || !config[ALLOW] ||
      !config["sasl.oauthbearer.jwks.endpoint.url"]
    ? null
    : `listener ${listener} accepts tokens of any issuer with the same signing keys, such as another tenant; ` +
      `set ${ISSUER} to the iss claim of your tokens`;
}

/** Whether the settings require an expected issuer, and there is none. */
export function lacksIssuer(config: BrokerConfig): boolean {
  return config[ISSUER] === null && !config[ALLOW];
}

/** @throws {ConfigError} If `lacksIssuer`. */
export function requireIssuer(config: BrokerConfig, listener: string): void {
  if (!lacksIssuer(config)) return;
  throw new ConfigError(
    `${ISSUER}: expected the iss claim of the tokens for listener ${listener}, got none: ` +
      `any issuer with the same signing keys would be accepted, which ${ALLOW}=false forbids`,
    { key: ISSUER },
  );
}
