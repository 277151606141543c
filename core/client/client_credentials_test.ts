import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { decodeUtf8 } from "../platform/base/bytes.ts";
import { adminConfig } from "../platform/config/client/client_config.ts";
import { readConfig } from "../platform/config/table.ts";
import { denoHost } from "../platform/host/deno_host.ts";
import { checkJwt, parseJwt } from "../platform/security/sasl/jwt.ts";
import { freePorts } from "../testing/free_ports.ts";
import { clientLogin } from "./client_credentials.ts";

const ASSERTION = "sasl.oauthbearer.assertion.";

function loginWith(settings: Record<string, string>) {
  const all = {
    "bootstrap.servers": "127.0.0.1:1",
    "sasl.mechanism": "OAUTHBEARER",
    ...settings,
  };
  return clientLogin(readConfig(adminConfig, new Map(Object.entries(all))));
}

/** The form that a token endpoint receives. A file's path is its content. */
async function postedForm(
  settings: Record<string, string>,
): Promise<Record<string, string>> {
  let form = {};
  const port = freePorts();
  await using _ = Deno.serve({
    hostname: "127.0.0.1",
    port,
    onListen: () => {},
  }, async (request) => {
    equal(request.headers.get("authorization"), null);
    form = Object.fromEntries(new URLSearchParams(await request.text()));
    return Response.json({ access_token: "issued" });
  });
  const client = await loginWith({
    "sasl.oauthbearer.token.endpoint.url": `http://127.0.0.1:${port}/token`,
    ...settings,
  }).begin({
    ...denoHost(),
    readFile: (path) => new TextEncoder().encode(path),
  });
  ok(decodeUtf8(client.first()).includes("Bearer issued"));
  return form;
}

Deno.test("a client signs an assertion in place of a secret", async () => {
  const pairs = {
    RS256: generateKeyPairSync("rsa", { modulusLength: 2048 }),
    ES256: generateKeyPairSync("ec", { namedCurve: "P-256" }),
  };
  for (const [algorithm, { privateKey, publicKey }] of Object.entries(pairs)) {
    const settings = {
      "sasl.oauthbearer.client.credentials.client.id": "app",
      [`${ASSERTION}algorithm`]: algorithm,
      [`${ASSERTION}private.key.file`]: String(privateKey.export({
        type: "pkcs8",
        format: "pem",
        cipher: "aes-256-cbc",
        passphrase: "secret",
      })),
      [`${ASSERTION}private.key.passphrase`]: "secret",
      [`${ASSERTION}claim.iss`]: "app",
      [`${ASSERTION}claim.aud`]: "issuer",
      [`${ASSERTION}template.file`]:
        '{"header":{"kid":"k"},"payload":{"sub":"alice"}}',
    };
    const { client_assertion, ...others } = await postedForm(settings);
    deepEqual(others, {
      grant_type: "client_credentials",
      client_assertion_type:
        "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
      client_id: "app",
    });
    const jwt = parseJwt(client_assertion);
    const issuedMs = Number(jwt.claims.iat) * 1000;
    const rules = {
      nameClaim: "sub",
      audiences: ["issuer"],
      issuer: "app",
      skewMs: 0,
    };
    equal(jwt.keyId, "k");
    deepEqual(
      await checkJwt(
        jwt,
        [publicKey.export({ format: "jwk" })],
        rules,
        issuedMs,
      ),
      { name: "alice", endsMs: issuedMs + 300_000 },
    );
    await rejects(
      postedForm({
        ...settings,
        [`${ASSERTION}private.key.passphrase`]: "wrong",
      }),
      /passphrase is wrong/,
    );
  }
});

Deno.test("with JwtBearerJwtRetriever, the assertion is the grant", async () => {
  const retriever = {
    "sasl.oauthbearer.jwt.retriever.class":
      "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever",
  };
  deepEqual(await postedForm({ ...retriever, [`${ASSERTION}file`]: "a.b.c" }), {
    grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer",
    assertion: "a.b.c",
  });
  throws(
    () => loginWith(retriever),
    /private\.key\.file: expected a private key/,
  );
});

Deno.test("GSSAPI rejects passwords, and incomplete or conflicting JAAS options", () => {
  const jaas = (options: string) => ({
    "sasl.jaas.config":
      `com.sun.security.auth.module.Krb5LoginModule required ${options};`,
  });
  for (
    const [settings, pattern] of [
      [{
        "sasl.username": "a",
        "sasl.password": "b",
        "sasl.kerberos.keytab": "a.keytab",
      }, /sasl.mechanism: .*also the default/],
      [
        { "sasl.jaas.config": "a.ScramLoginModule required;" },
        /sasl.mechanism: .*does not use a.ScramLoginModule/,
      ],
      [{}, /ConfigError: sasl.mechanism: .*has no settings/],
      [{ "sasl.password": "b" }, /ConfigError: sasl.mechanism: /],
      [jaas('keyTab="a.keytab"'), /expected useKeyTab=true/],
      [{
        ...jaas("useTicketCache=true serviceName=a"),
        "sasl.kerberos.service.name": "b",
      }, /service.name: expected "a"/],
    ] as const
  ) {
    throws(
      () => loginWith({ "sasl.mechanism": "GSSAPI", ...settings }),
      pattern,
    );
  }
});
