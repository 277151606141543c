// Host name resolution through the hosts file and DNS.
//
// node:dns takes 30 ms to load, so it is loaded only when a name is resolved.

import { HostError } from "../host.ts";
import type { NameService } from "../name_service.ts";

/** The name service of this machine. */
export const denoNames: NameService = {
  hostname: () => Deno.hostname(),
  addressesOf: (name) =>
    new Promise((done, reject) =>
      dns().lookup(name, { all: true, verbatim: true }, (error, found) => {
        if (error || found.length === 0) reject(unresolved(name, error));
        else done(found.map(({ address }) => address));
      })
    ),
  nameOf: (address) =>
    new Promise((done, reject) =>
      dns().lookupService(address, 0, (error, name) => {
        if (error) reject(unresolved(address, error));
        else done(name);
      })
    ),
};

function dns() {
  return process.getBuiltinModule("node:dns");
}

function unresolved(what: string, cause: unknown): HostError {
  return new HostError(
    "unresolved",
    `Cannot find ${what}: name or service not known`,
    { cause },
  );
}
