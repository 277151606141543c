// Checks that a connecting peer's certificate belongs to a server. A CA often signs
// user certificates too, and a user must not pass for a member of an ensemble.

import { denoNames } from "../deno/names.ts";
import { namesHost } from "./names.ts";
import { parseCertificate } from "./x509.ts";

/** Whether a verified certificate names one of `hosts`, or the machine that presents it. */
export async function namesItsHost(
  remoteAddress: string,
  certificate: Uint8Array,
  hosts: readonly string[],
): Promise<boolean> {
  const names = (host: string) =>
    namesHost(parseCertificate(certificate), host);
  const address = remoteAddress.replace(/^::ffff:/i, "");
  if ([address, ...hosts].some(names)) return true;
  try {
    // A server that is about to join. An address's owner can give it any name, so the
    // name must resolve back to it.
    const name = await denoNames.nameOf(address);
    return names(name) && (await denoNames.addressesOf(name)).includes(address);
  } catch {
    return false;
  }
}
