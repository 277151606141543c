// Keytabs, ticket caches and TGTs, through the krb5 API. GSSAPI can request a TGT too,
// but it hides why that has failed, and cannot renew one.
//
// Source: MIT Kerberos documentation, "krb5 API".

import { decodeUtf8Lossy } from "../../../base/bytes.ts";
import { KerberosError, type KeytabEntry, type Tgt } from "../../kerberos.ts";
import {
  cString,
  kindOf,
  KRB5_CC_END,
  KRB5_FCC_NOFILE,
  KRB5_KT_END,
  library,
  output,
  Scope,
  type Struct,
  viewAt,
} from "./library.ts";

/** `krb5_creds`: its size and its pointers in 64-bit fields, and its times in 32-bit fields. */
const CREDS = { size: 15, client: 1, server: 2, endTime: 14, renewUntil: 15 };
/** `krb5_keytab_entry`, likewise. */
const ENTRY = { size: 6, principal: 1, version: 5 };
const NAME_MAX_BYTES = 4096;

/** A `krb5_context` for one operation, because threads must not share one. The methods are those of `Kerberos`. */
export class Krb5Context {
  readonly #lib = library();
  readonly #scope = new Scope();
  readonly #context: bigint = 0n;

  constructor() {
    const context = output();
    this.#check(this.#lib.krb5_init_context(context));
    this.#context = context[0];
    this.#scope.defer(() => this.#lib.krb5_free_context(context[0]));
  }

  /** Frees everything that the operation has opened. */
  close(): void {
    this.#scope.close();
  }

  defaultRealm(): string | null {
    const realm = output();
    if (this.#lib.krb5_get_default_realm(this.#context, realm) !== 0) {
      return null;
    }
    this.#scope.defer(() =>
      this.#lib.krb5_free_default_realm(this.#context, realm[0])
    );
    return viewAt(realm[0]).getCString();
  }

  realmOfHost(host: string): string | null {
    const realms = this.#open(
      this.#lib.krb5_get_host_realm,
      host,
      this.#lib.krb5_free_host_realm,
    );
    return viewAt(viewAt(realms).getBigUint64()).getCString() || null;
  }

  defaultKeytab(): string {
    const name = new Uint8Array(NAME_MAX_BYTES);
    this.#check(
      this.#lib.krb5_kt_default_name(this.#context, name, name.length),
    );
    return decodeUtf8Lossy(name.subarray(0, name.indexOf(0)));
  }

  defaultCache(): string {
    const name = this.#lib.krb5_cc_default_name(this.#context);
    if (name === 0n) {
      throw new KerberosError("other", "default_ccache_name is invalid");
    }
    return viewAt(name).getCString();
  }

  readKeytab(name: string): KeytabEntry[] {
    return this.#entries(name).map((entry) => ({
      principal: this.#nameOf(entry[ENTRY.principal]),
      version: new Uint32Array(entry.buffer)[ENTRY.version],
    }));
  }

  /** Copies a principal's keys to a keytab in memory, which lasts until `close`. @returns Its name. */
  copyKeys(keytab: string, principal: string): string {
    const name = `MEMORY:kq-${this.#context}`;
    const copy = this.#keytab(name);
    for (const entry of this.#entries(keytab)) {
      if (this.#nameOf(entry[ENTRY.principal]) !== principal) continue;
      this.#check(this.#lib.krb5_kt_add_entry(this.#context, copy, entry));
    }
    return name;
  }

  #entries(name: string): Struct[] {
    const lib = this.#lib, context = this.#context;
    const keytab = this.#keytab(name), cursor = output();
    this.#check(lib.krb5_kt_start_seq_get(context, keytab, cursor));
    this.#scope.defer(() => lib.krb5_kt_end_seq_get(context, keytab, cursor));
    const entries: Struct[] = [];
    for (;;) {
      const entry = output(ENTRY.size);
      const code = lib.krb5_kt_next_entry(context, keytab, entry, cursor);
      if (code === KRB5_KT_END) return entries;
      this.#check(code);
      this.#scope.defer(() =>
        lib.krb5_free_keytab_entry_contents(context, entry)
      );
      entries.push(entry);
    }
  }

  readTgt(name: string): Tgt | null {
    const creds = this.#findTgt(name);
    return creds && this.#describe(creds, name);
  }

  copyTgt(name: string, target: string): Tgt | null {
    const creds = this.#findTgt(name);
    return creds && this.#store(creds, target);
  }

  #findTgt(name: string): Struct | null {
    const lib = this.#lib, context = this.#context;
    const cache = this.#cache(name), cursor = output();
    const opened = lib.krb5_cc_start_seq_get(context, cache, cursor);
    if (opened === KRB5_FCC_NOFILE) return null;
    this.#check(opened);
    this.#scope.defer(() => lib.krb5_cc_end_seq_get(context, cache, cursor));
    for (;;) {
      const creds = output(CREDS.size);
      const code = lib.krb5_cc_next_cred(context, cache, cursor, creds);
      if (code === KRB5_CC_END) return null;
      this.#ownCreds(code, creds);
      if (/^krbtgt\/(.+)@\1$/.test(this.#nameOf(creds[CREDS.server]))) {
        return creds;
      }
    }
  }

  async requestTgt(
    keytab: string,
    principal: string,
    cache: string,
  ): Promise<Tgt> {
    const creds = output(CREDS.size);
    const code = await this.#lib.krb5_get_init_creds_keytab(
      this.#context,
      creds,
      this.#principal(principal),
      this.#keytab(keytab),
      0,
      null,
      null,
    );
    this.#ownCreds(code, creds);
    return this.#store(creds, cache);
  }

  async renewTgt(tgt: Tgt, cache: string): Promise<Tgt> {
    const creds = output(CREDS.size);
    const code = await this.#lib.krb5_get_renewed_creds(
      this.#context,
      creds,
      this.#principal(tgt.principal),
      this.#cache(tgt.cache),
      null,
    );
    this.#ownCreds(code, creds);
    return this.#store(creds, cache);
  }

  #store(creds: Struct, name: string): Tgt {
    const cache = this.#cache(name);
    this.#check(
      this.#lib.krb5_cc_initialize(this.#context, cache, creds[CREDS.client]),
    );
    this.#check(this.#lib.krb5_cc_store_cred(this.#context, cache, creds));
    return this.#describe(creds, name);
  }

  #describe(creds: Struct, cache: string): Tgt {
    const times = new Uint32Array(creds.buffer);
    // The library corrects this time by the offset of the KDC's clock.
    const now = output();
    this.#check(this.#lib.krb5_timeofday(this.#context, now));
    return {
      cache,
      principal: this.#nameOf(creds[CREDS.client]),
      remainingMs: (times[CREDS.endTime] - Number(now[0])) * 1000,
      isRenewable: times[CREDS.renewUntil] > times[CREDS.endTime],
    };
  }

  #ownCreds(code: number, creds: Struct): void {
    this.#check(code);
    this.#scope.defer(() =>
      this.#lib.krb5_free_cred_contents(this.#context, creds)
    );
  }

  #keytab(name: string): bigint {
    return this.#open(this.#lib.krb5_kt_resolve, name, this.#lib.krb5_kt_close);
  }

  #cache(name: string): bigint {
    return this.#open(this.#lib.krb5_cc_resolve, name, this.#lib.krb5_cc_close);
  }

  #principal(name: string): bigint {
    return this.#open(
      this.#lib.krb5_parse_name,
      name,
      this.#lib.krb5_free_principal,
    );
  }

  #open(
    open: (context: bigint, name: BufferSource, handle: Struct) => number,
    name: string,
    free: (context: bigint, handle: bigint) => void,
  ): bigint {
    const handle = output();
    this.#check(open(this.#context, cString(name), handle));
    this.#scope.defer(() => free(this.#context, handle[0]));
    return handle[0];
  }

  #nameOf(principal: bigint): string {
    const name = output();
    this.#check(this.#lib.krb5_unparse_name(this.#context, principal, name));
    this.#scope.defer(() =>
      this.#lib.krb5_free_unparsed_name(this.#context, name[0])
    );
    return viewAt(name[0]).getCString();
  }

  #check(code: number): void {
    if (code === 0) return;
    const message = this.#lib.krb5_get_error_message(this.#context, code);
    const text = viewAt(message).getCString();
    this.#lib.krb5_free_error_message(this.#context, message);
    throw new KerberosError(kindOf(code), text);
  }
}
