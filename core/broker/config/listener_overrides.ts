// Dynamic per-listener settings of a broker, in addition to its file: TLS stores,
// connection limits, and passwords.

import type { BrokerConfigLayers } from "../../platform/config/broker/broker_layers.ts";
import {
  type BrokerConfig,
  brokerConfig,
} from "../../platform/config/broker/broker_config.ts";
import { kraftSettings } from "../../platform/config/broker/kraft_settings.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import {
  baseKey,
  isChangeableForListener,
  isPassword,
} from "../../platform/config/broker/listener_keys.ts";
import { parseValue } from "../../platform/config/value.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import {
  changeConfig,
  readConfig,
} from "../../replication/metadata/config_writes.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Host } from "../../platform/host/host.ts";
import {
  type EncoderConfig,
  hasSecret,
  isUnencrypted,
  openPassword,
  sealPassword,
  unencryptedPassword,
} from "../../platform/security/stored_passwords.ts";

interface Keeper {
  readonly host: Host;
  readonly config: BrokerConfig;
  readonly logger: (line: string) => void;
}

/** The settings of the file, plus the usable listener overrides, which take precedence. */
export function listenerTexts(
  { fixed, clusterWide, thisBroker }: BrokerConfigLayers,
  config: EncoderConfig,
): ReadonlyMap<string, string> {
  const texts = new Map(fixed);
  for (const [key, stored] of [...clusterWide, ...thisBroker]) {
    const text = isPassword(key)
      ? openPassword(stored, config["password.encoder.secret"])
      : isChangeableForListener(key) && fits(key, stored)
      ? stored
      : null;
    if (text !== null) texts.set(key, text);
  }
  return texts;
}

function fits(key: string, text: string): boolean {
  try {
    parseValue(brokerConfig.row(baseKey(key))!, key, text);
    return true;
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/**
 * The overrides in stored form, with new passwords encrypted if there is a secret.
 *
 * @throws {ConfigError} If there is a new password but no secret, unless the node is KRaft-style.
 */
export function withSealedPasswords(
  wanted: ConfigOverrides,
  kept: ConfigOverrides,
  { host, config }: Keeper,
): ConfigOverrides {
  const stored = (password: string): string =>
    !hasSecret(config) && kraftSettings(config) !== null
      ? unencryptedPassword(password)
      : sealPassword(password, config, (count) => host.randomBytes(count));
  return new Map([...wanted].map(([key, text]) => [
    key,
    isPassword(key) && kept.get(key) !== text ? stored(text) : text,
  ]));
}

/**
 * The stored overrides of a starting broker. Passwords that are unencrypted, or encrypted with
 * its old secret, are encrypted with the current one.
 */
export async function keptOverrides(
  znodes: ZnodeClient,
  brokerId: number,
  keeper: Keeper,
): Promise<ConfigOverrides> {
  const entity = { kind: "brokers", name: String(brokerId) } as const;
  const read = async () => (await readConfig(znodes, entity)).config;
  const kept = await read();
  const opened = passwordsToEncrypt(kept, keeper);
  if (opened.size === 0) return kept;
  // Without a secret, a KRaft-style node would store them unencrypted.
  if (!hasSecret(keeper.config)) {
    throw new ConfigError(
      `password.encoder.secret: expected a new secret for the dynamic passwords that password.encoder.old.secret decrypts; set it in server.properties`,
      { key: "password.encoder.secret" },
    );
  }
  await changeConfig(
    znodes,
    entity,
    (now) => withSealedPasswords(new Map([...now, ...opened]), now, keeper),
  );
  return await read();
}

function passwordsToEncrypt(
  kept: ConfigOverrides,
  { config, logger }: Keeper,
): ConfigOverrides {
  const opened = new Map<string, string>();
  for (const [key, stored] of kept) {
    if (!isPassword(key)) continue;
    const isCurrent = isUnencrypted(stored)
      ? !hasSecret(config)
      : openPassword(stored, config["password.encoder.secret"]) !== null;
    if (isCurrent) continue;
    const password = openPassword(
      stored,
      config["password.encoder.old.secret"],
    );
    if (password !== null) opened.set(key, password);
    else {logger(
        `${key}: the dynamic value is ignored, because ` +
          "password.encoder.secret cannot decrypt it",
      );}
  }
  return opened;
}
