// The users that may read JMX, from a file like a JVM's jmxremote.password:
// `USER PASSWORD` on each line, `#` before comments. It is read again for each
// authentication.

import { decodeUtf8Lossy, encodeUtf8 } from "../../base/bytes.ts";
import { hash, isSameSecret } from "../../base/hash.ts";
import { ERROR, type Logger } from "../../base/logger.ts";
import { ConfigError } from "../../config/config_error.ts";
import { type Host, HostError } from "../../host/host.ts";

const KEY = "jmx.password.file";

/**
 * @throws {ConfigError} If it cannot be used now; later, such a failure rejects all
 *   clients.
 */
export function passwordFile(host: Host, path: string, logger: Logger) {
  readPasswords(host, path);
  const hashOf = (text: string) => hash("SHA-256", encodeUtf8(text));
  return (user: string, password: string): boolean => {
    try {
      const known = readPasswords(host, path).get(user);
      return known !== undefined &&
        isSameSecret(hashOf(known), hashOf(password));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      logger(error.message, ERROR);
      return false;
    }
  };
}

function readPasswords(host: Host, path: string): Map<string, string> {
  const passwords = new Map<string, string>();
  for (const [index, line] of readText(host, path).split("\n").entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const words = /^([^\s=:]+)(?:\s*[=:]\s*|\s+)(\S+)$/.exec(line.trim());
    if (words === null) {
      throw problem(
        `${path}:${
          index + 1
        }: expected USER PASSWORD, the password without blanks and not hashed`,
      );
    }
    passwords.set(words[1], words[2]);
  }
  return passwords;
}

function readText(host: Host, path: string): string {
  try {
    return decodeUtf8Lossy(host.readFile(path));
  } catch (error) {
    throw error instanceof HostError ? problem(error.message) : error;
  }
}

function problem(text: string): ConfigError {
  return new ConfigError(`${KEY}: ${text}`, { key: KEY });
}
