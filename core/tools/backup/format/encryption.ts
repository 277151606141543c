// The encryption of a backup with a key file.

import {
  NONCE_BYTES,
  seal,
  SEALING_BYTES,
  unseal,
} from "../../../platform/base/aead.ts";
import {
  decodeLatin1,
  encodeHex,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { hmac } from "../../../platform/base/hash.ts";
import { UsageError } from "../../cli/usage_error.ts";
import type { ClientHost } from "../../../platform/host/host.ts";

const KEY_BYTES_MIN = 32;

export class BackupKey {
  /** Stored in clear text, to tell a wrong key from a corrupt object. */
  readonly id: string;
  readonly #secret: Uint8Array;
  readonly #host: Pick<ClientHost, "randomBytes">;

  /** @throws {UsageError} If the file is too short to be a key. */
  constructor(
    host: Pick<ClientHost, "randomBytes" | "readFile">,
    path: string,
  ) {
    const bytes = host.readFile(path);
    // Editors and secret stores add and remove the line break at the end of a text.
    const text = /^([ -~]*)[\r\n]*$/.exec(decodeLatin1(bytes));
    this.#secret = text === null ? bytes : bytes.subarray(0, text[1].length);
    if (this.#secret.length < KEY_BYTES_MIN) {
      throw new UsageError(
        `the key file ${path} has ${this.#secret.length} bytes, but needs at ` +
          `least ${KEY_BYTES_MIN}: create one with openssl rand -hex 32`,
      );
    }
    this.#host = host;
    this.id = encodeHex(this.#derive("id").subarray(0, 8));
  }

  /** @param place Where the bytes are stored. They cannot be decrypted anywhere else. */
  encrypt(
    place: string,
    plain: Uint8Array,
    target: Uint8Array = new Uint8Array(plain.length + SEALING_BYTES),
  ): Uint8Array {
    const nonce = this.#host.randomBytes(NONCE_BYTES);
    seal(this.#derive(place), nonce, plain, target);
    return target;
  }

  /** Decrypts in place; `null` if the bytes were altered or moved. */
  decrypt(place: string, sealed: Uint8Array): Uint8Array | null {
    return unseal(this.#derive(place), sealed);
  }

  #derive(label: string): Uint8Array {
    return hmac("SHA-256", this.#secret, encodeUtf8(`kq backup 1 ${label}`));
  }
}
