// A handshake in memory, which shows whether keys can serve before they are put to use.

import { versionRange } from "./peer.ts";
import { acceptTls } from "./server.ts";
import type { TlsServer } from "./tls.ts";

const TRIAL_MS = 30_000;

/** Why a server with these keys cannot complete a handshake; `null` if it can. */
export async function trialHandshake(
  server: TlsServer,
): Promise<string | null> {
  const { createPrivateKey } = process.getBuiltinModule("node:crypto");
  const key = createPrivateKey(server.identity.privateKey);
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  const failure = await handshake({ ...server, clientCertificate: "none" });
  if (failure === null || failure.includes("ssl.cipher.suites")) return failure;
  const size = namedCurve ?? (modulusLength ? `${modulusLength} bits` : "");
  return `a trial handshake with its key (${key.asymmetricKeyType} ${size}) failed: ${failure}. ` +
    "Supported keys are RSA with at least 2048 bits, ECDSA on P-256, P-384 or P-521, and Ed25519";
}

async function handshake(server: TlsServer): Promise<string | null> {
  const { Duplex } = process.getBuiltinModule("node:stream");
  const ends: InstanceType<typeof Duplex>[] = [0, 1].map((index) =>
    new Duplex({
      read() {},
      write(chunk, _, done) {
        setImmediate(() => ends[1 - index].push(chunk));
        done();
      },
    }).on("error", () => {})
  );
  let resolve!: (problem: string | null) => void;
  const promise = new Promise<string | null>((done) => resolve = done);
  const timer = setTimeout(() => resolve("it timed out"), TRIAL_MS);
  acceptTls(ends[0], server, {
    secured: () => resolve(null),
    failed: (reason) => resolve(reason ?? "it was closed"),
  });
  const client = process.getBuiltinModule("node:tls").connect({
    socket: ends[1],
    // A name of its own, so that no earlier session is resumed.
    servername: `trial-${crypto.randomUUID()}.invalid`,
    rejectUnauthorized: false,
    ...versionRange(server.versions),
  }).on("error", ({ message }) => resolve(message));
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    client.destroy();
    for (const end of ends) end.destroy();
  }
}
