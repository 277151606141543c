// `Kerberos`, implemented with MIT's library.

import type { Kerberos } from "../../kerberos.ts";
import { guardExit } from "./exit_guard.ts";
import { GssContext } from "./gss_context.ts";
import { Krb5Context } from "./krb5_context.ts";
import { library } from "./library.ts";

const kerberos: Kerberos = {
  defaultRealm: () => read((context) => context.defaultRealm()),
  realmOfHost: (host) => read((context) => context.realmOfHost(host)),
  defaultKeytab: () => read((context) => context.defaultKeytab()),
  defaultCache: () => read((context) => context.defaultCache()),
  readKeytab: (keytab) => read((context) => context.readKeytab(keytab)),
  readTgt: (cache) => read((context) => context.readTgt(cache)),
  requestTgt: (...args) => request((context) => context.requestTgt(...args)),
  renewTgt: (...args) => request((context) => context.renewTgt(...args)),
  initiate: (...args) => establish((context) => context.initiate(...args)),
  accept: (...args) => establish((context) => context.accept(...args)),
  afterInBackground(delayMs: number, run: () => void): () => void {
    const timer = setTimeout(run, delayMs);
    Deno.unrefTimer(timer);
    return () => clearTimeout(timer);
  },
};

/** Implements `KerberosLoader`. */
export function mitKerberos(configPath: string | null): Kerberos {
  library();
  if (configPath !== null && Deno.env.get("KRB5_CONFIG") !== configPath) {
    Deno.env.set("KRB5_CONFIG", configPath);
  }
  return kerberos;
}

function read<T>(use: (context: Krb5Context) => T): T {
  const context = new Krb5Context();
  try {
    return use(context);
  } finally {
    context.close();
  }
}

async function request<T>(
  use: (context: Krb5Context) => Promise<T>,
): Promise<T> {
  const context = new Krb5Context();
  return await guardExit(use(context)).finally(() => context.close());
}

/** After a success, the caller closes the context. */
async function establish<T>(
  use: (context: GssContext) => Promise<T>,
): Promise<T> {
  const context = new GssContext();
  try {
    return await guardExit(use(context));
  } catch (error) {
    context.close();
    throw error;
  }
}
