// Builds a listener's TLS options from its configuration.

import { ConfigError } from "../../config/config_error.ts";
import type { TlsServer } from "../../host/tls/tls.ts";
import {
  authoritiesOf,
  expectUsableKeys,
  type FileReader,
  identityOf,
} from "./key_store.ts";
import { cipherSuites, type SslConfig, tlsVersions } from "./ssl_config.ts";

/**
 * A listener's certificate, trusted CAs and client authentication mode.
 *
 * @param listener Its name, for errors.
 * @throws {ConfigError} If they cannot be used.
 */
export async function tlsServerOf(
  listener: string,
  config: SslConfig,
  clientCertificate: TlsServer["clientCertificate"],
  host: FileReader,
): Promise<TlsServer> {
  const identity = await identityOf(config, host);
  if (identity === null) {
    const key = "ssl.keystore.location";
    throw new ConfigError(
      `${key}: expected a file with the private key and certificate of ` +
        `listener ${listener}, got none ("kq certs create" creates one)`,
      { key },
    );
  }
  const server: TlsServer = {
    versions: tlsVersions(config),
    cipherSuites: cipherSuites(config),
    identity,
    authorities: await authoritiesOf(config, host),
    clientCertificate,
  };
  await expectUsableKeys(server, config, host);
  return server;
}
