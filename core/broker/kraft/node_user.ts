// The SCRAM user with which a node authenticates to the controllers.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { pbkdf2 } from "../../platform/base/hash.ts";
import { jaasOptions } from "../../platform/security/sasl/jaas_logins.ts";
import {
  formatScramCredential,
  SCRAM_ITERATIONS_MIN,
  scramMechanism,
} from "../../platform/security/sasl/scram_credential.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import type { NodeContext } from "./node_context.ts";

const SALT_BYTES = 32;

export interface NodeUser {
  readonly name: string;
  /** Its credential in the stored form; computed at the first call. */
  config(): ConfigOverrides;
}

/** `null` unless the node authenticates with SCRAM and a password. */
export function nodeUser(context: NodeContext): NodeUser | null {
  const { host, config, texts, settings, jaas } = context;
  const mechanism = scramMechanism(
    config["sasl.mechanism.controller.protocol"],
  );
  if (!mechanism || !settings.securityProtocol.startsWith("SASL_")) return null;
  const options = jaasOptions({
    listener: settings.listenerName,
    mechanism: mechanism.name,
    texts,
    sections: jaas,
  });
  const name = options?.get("username");
  const password = options?.get("password");
  if (!name || !password || options!.has("tokenauth")) return null;
  const derive = () => {
    const salt = host.randomBytes(SALT_BYTES);
    const iterations = SCRAM_ITERATIONS_MIN;
    const saltedPassword = pbkdf2(
      mechanism.hash,
      encodeUtf8(password),
      salt,
      iterations,
    );
    const credential = formatScramCredential(mechanism, {
      salt,
      saltedPassword,
      iterations,
    });
    return new Map([[mechanism.name, credential]]);
  };
  let stored: ConfigOverrides | undefined;
  return { name, config: () => stored ??= derive() };
}
