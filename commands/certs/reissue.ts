// kq certs reissue

import { decodeUtf8Lossy } from "../../core/platform/base/bytes.ts";
import { command } from "../../core/tools/cli/command.ts";
import { readNamedFile } from "../../core/tools/cli/read_text.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { Secret } from "../../core/platform/config/secret.ts";
import { certificatesIn } from "../../core/platform/host/tls/chain.ts";
import { reissueCertificate } from "../../core/platform/security/tls/issue.ts";
import { fromPem } from "../../core/platform/security/tls/key_store.ts";
import { pemBlocks } from "../../core/platform/security/tls/pem.ts";

export default command({
  details: `
    Prints the certificate as X.509 version 3, signed with SHA-2 by the same CA. Its key, subject
    and validity stay, so trust stores and ACLs need no change. The password of an encrypted CA key
    is read from KQ_CA_PASSWORD.`,
  args: [{ name: "FILE", doc: "The certificate, in PEM" }],
  flags: {
    ca: {
      kind: "text",
      value: "FILE",
      default: "ca.crt",
      doc: "The CA's certificate, in PEM",
    },
    "ca-key": {
      kind: "text",
      value: "FILE",
      default: "ca.key",
      doc: "The CA's private key, in PEM",
    },
    host: {
      kind: "text",
      many: true,
      value: "NAME",
      doc: "A DNS name or IP address; replaces the alternative names",
    },
  },
  permissions: null,
  examples: ["kq certs reissue alice.crt --ca ca.crt --ca-key ca.key"],
  run: async (context, { flags, args: [path] }) => {
    const read = (name: string) =>
      decodeUtf8Lossy(readNamedFile(context, name));
    const [original] = certificatesIn(read(path));
    if (original === undefined) {
      throw new UsageError(`${path} contains no PEM certificate`);
    }
    const password = context.process.env("KQ_CA_PASSWORD");
    const { chain, privateKey } = await fromPem(
      `${read(flags.ca)}\n${read(flags["ca-key"])}`,
      "--ca-key",
      password ? new Secret(password) : null,
    );
    const ca = { certificate: pemBlocks(chain)[0].text, privateKey };
    try {
      await context.out.text(
        reissueCertificate(context.host, original, ca, flags.host),
      );
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new UsageError(`${path}: ${error.message}`);
    }
  },
});
