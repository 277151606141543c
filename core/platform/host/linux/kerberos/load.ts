// Imports the Kerberos binding at its first use.

import type { KerberosLoader } from "../../kerberos.ts";

export const loadKerberos: KerberosLoader = async (configPath) =>
  (await import("./mod.ts")).mitKerberos(configPath);
