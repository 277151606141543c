// Loads MIT's libgssapi_krb5, and passes C data to it. The krb5_* functions come from
// libkrb5, which it links. Structs have the layout of 64-bit little-endian systems.

import { encodeUtf8 } from "../../../base/bytes.ts";
import { KerberosError, type KerberosErrorKind } from "../../kerberos.ts";
import { isWindows } from "../../deno/system.ts";

/** A pointer to memory of ours. */
const REF = "buffer";
/** A pointer to memory of the library. */
const HANDLE = "u64";
const INT = "u32";

function call<const P extends readonly Deno.NativeType[]>(...parameters: P) {
  return { parameters, result: "i32" } as const;
}

function offLoop<const P extends readonly Deno.NativeType[]>(...parameters: P) {
  return { parameters, result: "i32", nonblocking: true } as const;
}

function procedure<const P extends readonly Deno.NativeType[]>(
  ...parameters: P
) {
  return { parameters, result: "void" } as const;
}

// deno-fmt-ignore
const INIT_PARAMETERS = [REF, HANDLE, REF, HANDLE, REF, INT, INT, REF, REF, REF, REF, REF, REF] as const;

// deno-fmt-ignore
const CALLS = {
  gss_accept_sec_context: offLoop(REF, REF, HANDLE, REF, REF, REF, REF, REF, REF, REF, REF),
  gss_acquire_cred_from: offLoop(REF, HANDLE, INT, REF, INT, REF, REF, REF, REF),
  gss_delete_sec_context: call(REF, REF, REF),
  gss_display_name: call(REF, HANDLE, REF, REF),
  gss_display_status: call(REF, INT, INT, REF, REF, REF),
  gss_import_name: call(REF, REF, REF, REF),
  gss_init_sec_context: offLoop(...INIT_PARAMETERS),
  // Only the first step may contact the KDC.
  continueSecContext: { ...call(...INIT_PARAMETERS), name: "gss_init_sec_context" },
  gss_release_buffer: call(REF, REF),
  gss_release_cred: call(REF, REF),
  gss_release_name: call(REF, REF),
  gss_unwrap: call(REF, HANDLE, REF, REF, REF, REF),
  gss_wrap: call(REF, HANDLE, INT, INT, REF, REF, REF),
  krb5_cc_close: call(HANDLE, HANDLE),
  krb5_cc_default_name: { parameters: [HANDLE], result: HANDLE },
  krb5_cc_end_seq_get: call(HANDLE, HANDLE, REF),
  krb5_cc_initialize: call(HANDLE, HANDLE, HANDLE),
  krb5_cc_next_cred: call(HANDLE, HANDLE, REF, REF),
  krb5_cc_resolve: call(HANDLE, REF, REF),
  krb5_cc_start_seq_get: call(HANDLE, HANDLE, REF),
  krb5_cc_store_cred: call(HANDLE, HANDLE, REF),
  krb5_free_context: procedure(HANDLE),
  krb5_free_cred_contents: procedure(HANDLE, REF),
  krb5_free_default_realm: procedure(HANDLE, HANDLE),
  krb5_free_error_message: procedure(HANDLE, HANDLE),
  krb5_free_host_realm: call(HANDLE, HANDLE),
  krb5_free_keytab_entry_contents: call(HANDLE, REF),
  krb5_free_principal: procedure(HANDLE, HANDLE),
  krb5_free_unparsed_name: procedure(HANDLE, HANDLE),
  krb5_get_default_realm: call(HANDLE, REF),
  krb5_get_error_message: { parameters: [HANDLE, "i32"], result: HANDLE },
  krb5_get_host_realm: call(HANDLE, REF, REF),
  krb5_get_init_creds_keytab: offLoop(HANDLE, REF, HANDLE, HANDLE, INT, REF, REF),
  krb5_get_renewed_creds: offLoop(HANDLE, REF, HANDLE, HANDLE, REF),
  krb5_init_context: call(REF),
  krb5_kt_add_entry: call(HANDLE, HANDLE, REF),
  krb5_kt_close: call(HANDLE, HANDLE),
  krb5_kt_default_name: call(HANDLE, REF, INT),
  krb5_kt_end_seq_get: call(HANDLE, HANDLE, REF),
  krb5_kt_next_entry: call(HANDLE, HANDLE, REF, REF),
  krb5_kt_resolve: call(HANDLE, REF, REF),
  krb5_kt_start_seq_get: call(HANDLE, HANDLE, REF),
  krb5_parse_name: call(HANDLE, REF, REF),
  krb5_timeofday: call(HANDLE, REF),
  krb5_unparse_name: call(HANDLE, HANDLE, REF),
} as const;

type Library = Deno.DynamicLibrary<typeof CALLS>["symbols"];

let loaded: Library | undefined;

/** @throws {KerberosError} If the library cannot be loaded. */
export function library(): Library {
  return loaded ??= load();
}

function load(): Library {
  if (isWindows()) {
    throw new KerberosError(
      "other",
      "kq has no Kerberos on Windows: use WSL, or SCRAM, OAUTHBEARER or mTLS",
    );
  }
  if (typeof Deno === "undefined") {
    throw new KerberosError(
      "other",
      "Kerberos needs FFI, which kq uses only on Deno: run this program with Deno, or use SCRAM, OAUTHBEARER or mTLS",
    );
  }
  const isMac = Deno.build.os === "darwin";
  try {
    return Deno.dlopen(
      isMac
        ? "/opt/homebrew/opt/krb5/lib/libgssapi_krb5.dylib"
        : "libgssapi_krb5.so.2",
      CALLS,
    ).symbols;
  } catch (error) {
    const remedy = error instanceof Deno.errors.NotCapable
      ? "run Deno with --allow-ffi"
      : isMac
      ? "on Apple silicon, run brew install krb5"
      : "install libgssapi-krb5-2 (Debian, Ubuntu) or krb5-libs (RHEL)";
    throw new KerberosError(
      "other",
      `cannot load MIT's Kerberos library (${
        (error as Error).message.split("\n")[0]
      }): ${remedy}`,
    );
  }
}

/** Consecutive 64-bit fields. */
export type Struct = BigUint64Array<ArrayBuffer>;
type Memory = Struct | Uint8Array<ArrayBuffer>;

/** Memory for `count` fields that the library fills. An explicit buffer is outside the heap, and never moves. */
export function output(count = 1): Struct {
  return new BigUint64Array(new ArrayBuffer(count * 8));
}

/** A copy that neither moves nor is reused. */
export function fixedCopy(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const copy = new Uint8Array(new ArrayBuffer(bytes.length));
  copy.set(bytes);
  return copy;
}

export function cString(text: string): Uint8Array<ArrayBuffer> {
  return fixedCopy(encodeUtf8(`${text}\0`));
}

export function viewAt(address: bigint): Deno.UnsafePointerView {
  return new Deno.UnsafePointerView(Deno.UnsafePointer.create(address)!);
}

/** Owns handles, and keeps memory that the library points to from the garbage collector. */
export class Scope {
  readonly #releases: (() => void)[] = [];
  readonly #memory: Memory[] = [];

  /** A struct of numbers and pointers. */
  struct(...fields: readonly (number | Memory)[]): Struct {
    const struct = output(fields.length);
    struct.set(fields.map((field) => {
      if (typeof field === "number") return BigInt(field);
      this.#memory.push(field);
      return Deno.UnsafePointer.value(Deno.UnsafePointer.of(field));
    }));
    this.#memory.push(struct);
    return struct;
  }

  defer(release: () => void): void {
    this.#releases.push(release);
  }

  /** Releases the handles, the newest first. */
  close(): void {
    while (this.#releases.length > 0) this.#releases.pop()!();
  }
}

/** The first code of the library's error table. Offsets below 128 are the error codes of RFC 4120. */
const ERROR_BASE = -1765328384;
export const KRB5_CC_END = ERROR_BASE + 142;
export const KRB5_KT_END = ERROR_BASE + 182;
export const KRB5_FCC_NOFILE = ERROR_BASE + 195;
const ERRNO_MAX = 255;

const KINDS: Readonly<Record<number, KerberosErrorKind>> = {
  6: "unknownClient", // KDC_ERR_C_PRINCIPAL_UNKNOWN
  7: "unknownService", // KDC_ERR_S_PRINCIPAL_UNKNOWN
  24: "wrongKey", // KDC_ERR_PREAUTH_FAILED
  29: "kdcUnreachable", // KDC_ERR_SVC_UNAVAILABLE
  31: "wrongKey", // KRB_AP_ERR_BAD_INTEGRITY
  32: "expired", // KRB_AP_ERR_TKT_EXPIRED
  33: "clockSkew", // KRB_AP_ERR_TKT_NYV
  35: "wrongService", // KRB_AP_ERR_NOT_US
  37: "clockSkew", // KRB_AP_ERR_SKEW
  44: "wrongKey", // KRB_AP_ERR_BADKEYVER
  45: "wrongKey", // KRB_AP_ERR_NOKEY
  148: "clockSkew", // KRB5_KDCREP_SKEW
  154: "kdcUnreachable", // KRB5_REALM_UNKNOWN, also after a failed DNS lookup
  156: "kdcUnreachable", // KRB5_KDC_UNREACH
  181: "wrongKey", // KRB5_KT_NOTFOUND
  220: "kdcUnreachable", // KRB5_REALM_CANT_RESOLVE
};

/** Classifies a `krb5_error_code`. */
export function kindOf(code: number): KerberosErrorKind {
  return code > 0 && code <= ERRNO_MAX
    ? "file"
    : KINDS[code - ERROR_BASE] ?? "other";
}
