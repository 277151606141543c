// GSSAPI security contexts of the Kerberos mechanism. No other mechanism is accepted.
//
// Source: RFC 2744, RFC 1964; MIT Kerberos documentation, "Developing with GSSAPI".

import {
  decodeHex,
  decodeUtf8,
  decodeUtf8Lossy,
  encodeUtf8,
  isUtf8,
  NO_BYTES,
} from "../../../base/bytes.ts";
import {
  type ClientContext,
  KerberosError,
  type SecurityContext,
  type ServerContext,
  type ServiceName,
} from "../../kerberos.ts";
import {
  cString,
  fixedCopy,
  kindOf,
  library,
  output,
  Scope,
  type Struct,
  viewAt,
} from "./library.ts";

const OIDS = {
  mechanism: decodeHex("2a864886f712010202"),
  principal: decodeHex("2a864886f71201020201"),
  hostBased: decodeHex("2a864886f71201020104"),
};
const USAGE = { initiate: 1, accept: 2 };
const STATUS_TYPE = { major: 1, minor: 2 };
const CONTINUE_NEEDED = 1;
const FAILURE = 13 << 16;
const NO_CRED = 7 << 16;
const CREDENTIALS_EXPIRED = 11 << 16;
const INDEFINITE = 0xffffffff;
/** Mutual authentication, sequence numbers and integrity. */
const CLIENT_FLAGS = 2 | 8 | 32;

/** Owns every handle of one exchange. */
export class GssContext {
  readonly #lib = library();
  readonly #scope = new Scope();
  /** The mechanism's error code of the last call. */
  readonly #minor = output();
  readonly #context = this.#owned((minor, handle) =>
    this.#lib.gss_delete_sec_context(minor, handle, null)
  );

  /** Must not be called while `initiate` or `accept` is in progress. */
  close(): void {
    this.#scope.close();
  }

  async initiate(cache: string, service: ServiceName): Promise<ClientContext> {
    const credential = await this.#acquire(0n, USAGE.initiate, "ccache", cache);
    const target = this.#name(service);
    const step = (input: Uint8Array, token: Struct) =>
      [
        this.#minor,
        credential[0],
        this.#context,
        target[0],
        this.#buffer(OIDS.mechanism),
        CLIENT_FLAGS,
        0,
        null,
        this.#buffer(input),
        null,
        token,
        null,
        null,
      ] as const;
    const token = this.#outputBuffer();
    this.#check(await this.#lib.gss_init_sec_context(...step(NO_BYTES, token)));
    return {
      ...this.#established(token),
      verifyServer: (input) =>
        this.#checkComplete(
          this.#lib.continueSecContext(...step(input, this.#outputBuffer())),
        ),
    };
  }

  /** @param principal With `null`, the library tries every key of the keytab. */
  async accept(
    keytab: string,
    principal: string | null,
    input: Uint8Array,
  ): Promise<ServerContext> {
    const own = principal === null
      ? 0n
      : this.#name({ type: "principal", text: principal })[0];
    const credential = await this.#acquire(
      own,
      USAGE.accept,
      "keytab",
      keytab,
    );
    const peer = this.#owned(this.#lib.gss_release_name);
    const token = this.#outputBuffer();
    this.#checkComplete(
      await this.#lib.gss_accept_sec_context(
        this.#minor,
        this.#context,
        credential[0],
        this.#buffer(input),
        null,
        peer,
        null,
        token,
        null,
        null,
        null,
      ),
    );
    const name = this.#bytesFrom((name) =>
      this.#lib.gss_display_name(this.#minor, peer[0], name, null)
    );
    if (!isUtf8(name)) {
      throw new KerberosError("other", "the client's principal is not UTF-8");
    }
    return { ...this.#established(token), client: decodeUtf8(name) };
  }

  #established(token: Struct): SecurityContext {
    return {
      token: bytesOf(token),
      wrap: (message) =>
        this.#bytesFrom((result) =>
          this.#lib.gss_wrap(
            this.#minor,
            this.#context[0],
            0,
            0,
            this.#buffer(message),
            null,
            result,
          )
        ),
      unwrap: (input) =>
        this.#bytesFrom((result) =>
          this.#lib.gss_unwrap(
            this.#minor,
            this.#context[0],
            this.#buffer(input),
            result,
            null,
            null,
          )
        ),
      close: () => this.close(),
    };
  }

  async #acquire(
    name: bigint,
    usage: number,
    storeType: "ccache" | "keytab",
    storeName: string,
  ): Promise<Struct> {
    const scope = this.#scope;
    const mechanisms = scope.struct(1, this.#buffer(OIDS.mechanism));
    const store = scope.struct(
      1,
      scope.struct(cString(storeType), cString(storeName)),
    );
    const credential = this.#owned(this.#lib.gss_release_cred);
    this.#check(
      await this.#lib.gss_acquire_cred_from(
        this.#minor,
        name,
        INDEFINITE,
        mechanisms,
        usage,
        store,
        credential,
        null,
        null,
      ),
    );
    return credential;
  }

  #name({ type, text }: ServiceName): Struct {
    const name = this.#owned(this.#lib.gss_release_name);
    this.#check(
      this.#lib.gss_import_name(
        this.#minor,
        this.#buffer(encodeUtf8(text)),
        this.#buffer(OIDS[type]),
        name,
      ),
    );
    return name;
  }

  /** A `gss_buffer_desc` or `gss_OID_desc`. */
  #buffer(bytes: Uint8Array): Struct {
    return this.#scope.struct(bytes.length, fixedCopy(bytes));
  }

  /** A place for a handle. Each release function accepts an empty one, and empties it. */
  #owned(
    release: (minor: Struct, handle: Struct) => void,
    fieldCount = 1,
  ): Struct {
    const handle = output(fieldCount);
    this.#scope.defer(() => release(this.#minor, handle));
    return handle;
  }

  #outputBuffer(): Struct {
    return this.#owned(this.#lib.gss_release_buffer, 2);
  }

  #bytesFrom(call: (result: Struct) => number): Uint8Array {
    const result = this.#outputBuffer();
    this.#check(call(result));
    return bytesOf(result);
  }

  #checkComplete(major: number): void {
    this.#check(major);
    if (major & CONTINUE_NEEDED) {
      throw new KerberosError("other", "unexpected Kerberos token");
    }
  }

  #check(major: number): void {
    if (major >>> 16 === 0) return;
    const minor = Number(this.#minor[0]);
    const kind = major === CREDENTIALS_EXPIRED ? "expired" : kindOf(minor | 0);
    const [status, type] =
      minor !== 0 && (major === FAILURE || major === NO_CRED)
        ? [minor, STATUS_TYPE.minor]
        : [major, STATUS_TYPE.major];
    const text = this.#outputBuffer();
    this.#lib.gss_display_status(
      this.#minor,
      status,
      type,
      null,
      output(),
      text,
    );
    throw new KerberosError(kind, decodeUtf8Lossy(bytesOf(text)));
  }
}

function bytesOf([length, address]: Struct): Uint8Array {
  const bytes = new Uint8Array(Number(length));
  if (bytes.length > 0) viewAt(address).copyInto(bytes);
  return bytes;
}
