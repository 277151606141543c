// Seeded fuzzing of the parsers that see untrusted input: each either returns, or throws
// its own kind of error. For a long run: KQ_FUZZ_ROUNDS=200000 scripts/test THIS_FILE

import * as fc from "fast-check";
import { decodeLatin1, encodeLatin1 } from "../base/bytes.ts";
import { Secret } from "../config/secret.ts";
import type { Connection } from "../host/host.ts";
import { chainProblem } from "../host/tls/chain.ts";
import { parseCertificate } from "../host/tls/x509.ts";
import { httpClient } from "../http/http_client.ts";
import { readRequest } from "../http/http_request.ts";
import { OBJECT_NAME } from "../monitor/jmx/java_classes.ts";
import { JavaReader } from "../monitor/jmx/java_reader.ts";
import { boxed } from "../monitor/jmx/java_values.ts";
import { serialized } from "../monitor/jmx/java_writer.ts";
import {
  identity,
  testAuthority,
  tlsClient,
} from "../../testing/fixtures/certificates.ts";
import { RegistryState } from "../../processing/schemas/registry/registry_state.ts";
import { parseDefinition } from "../../tools/apply/definition.ts";
import { checkManifest, parseJson } from "../../tools/backup/format/limits.ts";
import type { Manifest } from "../../tools/backup/format/manifest.ts";
import { Reader } from "../wire/reader.ts";
import { CLIENT_PLACE, DigestClient, DigestServer } from "./sasl/digest_md5.ts";
import { parseJaasFile } from "./sasl/jaas.ts";
import { parseJwt } from "./sasl/jwt.ts";
import {
  BearerClient,
  BearerServer,
  signedValidator,
} from "./sasl/oauthbearer.ts";
import { ScramClient } from "./sasl/scram_client.ts";
import { SCRAM_MECHANISMS } from "./sasl/scram_credential.ts";
import { parseServerFirst } from "./sasl/scram_messages.ts";
import { ScramServer } from "./sasl/scram_server.ts";
import { unsecuredIssuer, unsecuredValidator } from "./sasl/unsecured_jwt.ts";
import { fromPem } from "./tls/key_store.ts";
import { mappingRules } from "./tls/mapping_rules.ts";
import { derOf } from "./tls/pem.ts";

const ROUNDS = Number(Deno.env.get("KQ_FUZZ_ROUNDS") ?? 500);
const authority = testAuthority();
const own = identity(authority, "server", { hosts: ["localhost", "::1"] });
const JWT = ['{"alg":"RS256","kid":"a"}', '{"sub":"alice","exp":12}', "sig"]
  .map((part) => btoa(part).replaceAll("=", "")).join(".");

function sending(text: string): Connection {
  let rest = encodeLatin1(text);
  return {
    peer: "",
    local: "",
    certificate: null,
    read(target) {
      const piece = rest.subarray(0, Math.min(7, target.length));
      target.set(piece);
      rest = rest.subarray(piece.length);
      return Promise.resolve(piece.length || null);
    },
    write: () => Promise.resolve(),
    close() {},
  };
}

const randomBytes = (count: number) => new Uint8Array(count).fill(7);
const alice = { user: "alice", password: new Secret("secret"), randomBytes };

const [mechanism] = SCRAM_MECHANISMS;
const scramServer = () =>
  new ScramServer({
    mechanism,
    find: () => Promise.resolve(null),
    randomBytes,
    decoyKey: randomBytes(32),
  });
const scramClient = new ScramClient({ ...alice, mechanism, isToken: true });
const scramChallenge = (await scramServer().respond(scramClient.first())).token;

/** A server that has sent its challenge. */
function digestServer() {
  const users = new Map([[alice.user, alice.password]]);
  const server = new DigestServer({ place: CLIENT_PLACE, users, randomBytes });
  return { server, challenge: server.respond(new Uint8Array(0)).token };
}
const digestClient = () => new DigestClient({ ...alice, place: CLIENT_PLACE });

const JMX_VALUES = [
  Uint8Array.of(1, 2, 3),
  { of: OBJECT_NAME, more: ["kafka.server:type=A"] },
  {
    of: { name: "[Ljava.lang.Object;", uid: 1n },
    items: ["a", null, boxed("long", 1), boxed("long", 2)],
  },
];

const PARSERS: Record<
  string,
  [
    sample: string,
    errorNames: string | string[],
    parse: (text: string) => unknown,
  ]
> = {
  PEM: [
    own.privateKey + own.chain,
    "ConfigError",
    (text) => fromPem(text, "file", null),
  ],
  DER: [decodeLatin1(derOf(own.chain)), "RangeError", (text) => {
    const bytes = encodeLatin1(text);
    const problem = chainProblem([bytes], authority.certificate, Date.now(), {
      host: "localhost",
    });
    if (problem === null && text !== PARSERS.DER[0]) {
      throw new Error("a changed certificate is trusted");
    }
    parseCertificate(bytes);
  }],
  JAAS: [
    'A { /* c */ b.C required d="e\\n" f=g; }; // h',
    "ConfigError",
    (text) => parseJaasFile(text, "file"),
  ],
  "mapping rules": [
    String.raw`RULE:^(?i)CN=([\p{L}a-z&&[^x]]+),\Q.\E?.*$/$1/L,DEFAULT`,
    "ConfigError",
    (text) => mappingRules(text)("CN=alice,O=Org"),
  ],
  JWT: [JWT, "SaslError", parseJwt],
  "unsecured JWT": [
    unsecuredIssuer(new Map([["unsecuredLoginStringClaim_sub", "a"]]), "")(0),
    "SaslError",
    (text) => unsecuredValidator(new Map(), "")(text, 0),
  ],
  OAUTHBEARER: [
    decodeLatin1(new BearerClient(new Secret(JWT)).first()),
    "SaslError",
    (text) =>
      new BearerServer(signedValidator({
        keys: { keysOf: () => Promise.resolve([]) },
        rules: {} as never,
        wallMs: () => 0,
      }))
        .respond(encodeLatin1(text)),
  ],
  "SCRAM client-first": [
    decodeLatin1(scramClient.first()),
    "SaslError",
    (text) => scramServer().respond(encodeLatin1(text)),
  ],
  "SCRAM server-first": [
    decodeLatin1(scramChallenge),
    "SaslError",
    (text) => parseServerFirst(encodeLatin1(text)),
  ],
  "SCRAM client-final": [
    decodeLatin1(scramClient.next(scramChallenge)!),
    "SaslError",
    async (text) => {
      const server = scramServer();
      await server.respond(scramClient.first());
      await server.respond(encodeLatin1(text));
      throw new Error("an unknown user is authenticated");
    },
  ],
  "DIGEST-MD5 challenge": [
    decodeLatin1(digestServer().challenge),
    "SaslError",
    (text) => digestClient().next(encodeLatin1(text)),
  ],
  "DIGEST-MD5 response": [
    decodeLatin1(digestClient().next(digestServer().challenge)!),
    "SaslError",
    (text) => digestServer().server.respond(encodeLatin1(text)),
  ],
  JMX: [
    Array.from(serialized(0, JMX_VALUES), (piece) => decodeLatin1(piece)).join(
      "",
    ).slice(1),
    ["RmiError", "DecodeError"],
    (text) => {
      const stream = new JavaReader(new Reader(encodeLatin1(text)));
      return JMX_VALUES.map(() => stream.next());
    },
  ],
  "apply file": [
    "x-a: &a {retention.ms: 1}\ntopics:\n- {name: t, partitions: 2, config: {<<: [*a]}}\n" +
    "users: [{name: u}]\nquotas:\n  - user: u\n    produce: 1MB/s\n",
    ["ConfigError", "UsageError"],
    (text) => parseDefinition(text, "file"),
  ],
  "backup manifest": [
    '{"topics":[{"name":"t","configs":{},"defaults":{},"partitions":[{"startOffset":0,"endOffset":1,"rolledBack":[],' +
    '"index":[{"level":1,"baseOffset":0,"endOffset":1,"blob":{"pack":"p","position":0,"sizeBytes":1}}]}]}],' +
    '"offsets":[],"acls":[],"quotas":[],"users":[],"warnings":[],"timeMs":1}',
    ["TypeError", "SyntaxError"],
    (text) => checkManifest(parseJson(encodeLatin1(text)) as Manifest),
  ],
  "record of _schemas": [
    String
      .raw`{"subject":"s","version":1,"id":1,"schema":"{\"type\":\"int\"}","references":[{"name":"n","subject":"s","version":1}],"metadata":{"a":[1]}}`,
    [],
    (text) => {
      const state = new RegistryState();
      const key = encodeLatin1('{"keytype":"SCHEMA","subject":"s"}');
      for (const value of [text, PARSERS["record of _schemas"][0], text]) {
        state.apply(key, encodeLatin1(value));
      }
    },
  ],
  "HTTP request": [
    "POST /a?b=c HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nabc",
    "HttpStatusError",
    (text) => readRequest(sending(text)),
  ],
  "HTTP response": [
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n",
    "HostError",
    async (text) => {
      const send = httpClient(
        { connect: () => Promise.resolve(sending(text)) },
        tlsClient(authority),
      );
      const { signal } = new AbortController();
      await Array.fromAsync(
        (await send({
          method: "GET",
          url: new URL("http://h"),
          headers: {},
          body: null,
          signal,
        })).body,
      );
    },
  ],
};

/** Each edit replaces up to three characters by a random byte, a part of the text, or nothing. */
const edits = fc.array(fc.tuple(fc.nat(), fc.nat(3), fc.nat(767)), {
  minLength: 1,
  maxLength: 4,
});

for (const [name, [sample, errorNames, parse]] of Object.entries(PARSERS)) {
  Deno.test(`fuzzing: ${name}`, () =>
    fc.assert(
      fc.property(edits, async (list) => {
        const text = list.reduce((text, [place, count, pick]) => {
          const [at, from] = [place % (text.length + 1), pick % sample.length];
          const piece = pick < 256
            ? String.fromCharCode(pick)
            : sample.slice(from, from + pick % 4);
          return text.slice(0, at) + piece + text.slice(at + count);
        }, sample);
        try {
          await parse(text);
        } catch (error) {
          if (![errorNames].flat().includes((error as Error).name)) throw error;
        }
      }),
      { seed: 1, numRuns: ROUNDS },
    ));
}
