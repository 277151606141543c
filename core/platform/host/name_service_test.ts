// Names as the hosts files of distributions and containers have them. Java's results for
// the same files were observed with InetSocketAddress and
// InetAddress.getLocalHost().getCanonicalHostName() of Java 17.

import { deepStrictEqual, rejects, strictEqual } from "node:assert/strict";
import { DenoNet } from "./deno/net.ts";
import { HostError } from "./host.ts";
import {
  addressToBind,
  canonicalName,
  type NameService,
} from "./name_service.ts";

/** A name service that knows a hosts file and nothing else. */
function namesOf(hostname: string, ...lines: string[]): NameService {
  const entries = lines.map((line) => line.split(/\s+/)).flatMap(
    ([address, ...names]) => names.map((name) => ({ address, name })),
  );
  const unresolved = (what: string) =>
    Promise.reject(new HostError("unresolved", `Cannot find ${what}`));
  return {
    hostname: () => hostname,
    addressesOf: (name) => {
      const found = entries.filter((entry) => entry.name === name)
        .map(({ address }) => address);
      return found.length > 0 ? Promise.resolve(found) : unresolved(name);
    },
    nameOf: (address) => {
      const found = entries.find((entry) => entry.address === address)?.name;
      return found === undefined ? unresolved(address) : Promise.resolve(found);
    },
  };
}

const DEBIAN = [
  "127.0.0.1 localhost",
  "127.0.1.1 vm.example.com vm",
  "::1 localhost ip6-localhost ip6-loopback",
];
const MACOS = ["127.0.0.1 localhost", "::1 localhost"];
const CONTAINER = [
  "127.0.0.1 localhost",
  "::1 localhost ip6-localhost ip6-loopback",
  "172.17.0.2 3f2ab6c1d0e9",
];

Deno.test("addressToBind() prefers a name's IPv4 address, in any position", async () => {
  const cases: [hosts: string[], host: string, expected: string][] = [
    [DEBIAN, "localhost", "127.0.0.1"],
    [DEBIAN.toReversed(), "localhost", "127.0.0.1"],
    [MACOS.toReversed(), "localhost", "127.0.0.1"],
    [["::1 localhost"], "localhost", "::1"],
    [CONTAINER, "3f2ab6c1d0e9", "172.17.0.2"],
    [DEBIAN, "", ""],
    [DEBIAN, "0.0.0.0", ""],
    [DEBIAN, "::", "::"],
    [DEBIAN, "10.0.0.7", "10.0.0.7"],
    [DEBIAN, "fe80::1%eth0", "fe80::1%eth0"],
  ];
  for (const [hosts, host, expected] of cases) {
    strictEqual(await addressToBind(namesOf("vm", ...hosts), host), expected);
  }
  await rejects(() => addressToBind(namesOf("vm"), "nowhere"), {
    kind: "unresolved",
  });
});

Deno.test("canonicalName() is the name that resolves back to this machine", async () => {
  const cases: [hostname: string, hosts: string[], expected: string][] = [
    ["vm", DEBIAN, "vm.example.com"],
    ["3f2ab6c1d0e9", CONTAINER, "3f2ab6c1d0e9"],
    // Kubernetes: the pod's full name comes first.
    [
      "kq-0",
      [
        "127.0.0.1 localhost",
        "10.1.2.3 kq-0.kq.default.svc.cluster.local kq-0",
      ],
      "kq-0.kq.default.svc.cluster.local",
    ],
    ["vm", ["127.0.0.1 localhost vm"], "localhost"],
    ["vm", ["fd00::7 vm6 vm", "10.0.0.7 vm"], "vm"],
  ];
  for (const [hostname, hosts, expected] of cases) {
    strictEqual(await canonicalName(namesOf(hostname, ...hosts)), expected);
  }
  await rejects(() => canonicalName(namesOf("vm", ...MACOS)), {
    kind: "unresolved",
  });
});

Deno.test("canonicalName() is the address if no name resolves back to it", async () => {
  const stray: NameService = {
    ...namesOf("vm", "10.0.0.7 vm", "10.0.0.8 other"),
    nameOf: () => Promise.resolve("other"),
  };
  strictEqual(await canonicalName(stray), "10.0.0.7");
  const unnamed: NameService = {
    ...stray,
    nameOf: () => Promise.reject(new HostError("unresolved", "no name")),
  };
  strictEqual(await canonicalName(unnamed), "10.0.0.7");
});

Deno.test("listen() on localhost accepts clients of 127.0.0.1, though ::1 comes first", async () => {
  const net = new DenoNet(namesOf("vm", ...DEBIAN.toReversed()));
  const accepted = Promise.withResolvers<void>();
  const listener = await net.listen({ host: "localhost", port: 0 }, (io) => {
    io.close();
    accepted.resolve();
  });
  const { host, port } = listener.address;
  const client = await net.connect({ host: "127.0.0.1", port });
  await accepted.promise;
  client.close();
  listener.close();
  deepStrictEqual([host, await net.ownName()], ["127.0.0.1", "vm.example.com"]);
});
