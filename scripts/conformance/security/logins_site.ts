// A test site for authentication: certificates, an issuer of tokens over https, and a
// broker with a listener of each kind, on which alice may write to one topic and bob
// may not.

import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import {
  encodeBase64Url,
  encodeUtf8,
} from "../../../core/platform/base/bytes.ts";
import {
  identity,
  testAuthority,
} from "../../../core/testing/fixtures/certificates.ts";
import { runCommand } from "../../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import {
  freePort,
  type RunningBroker,
  type StartBroker,
  startKafka,
} from "../../harness/brokers/single_broker.ts";

export const PLACE = "org.apache.kafka.common.security";
export const MODULES = {
  "PLAIN": `${PLACE}.plain.PlainLoginModule`,
  "SCRAM-SHA-256": `${PLACE}.scram.ScramLoginModule`,
  "SCRAM-SHA-512": `${PLACE}.scram.ScramLoginModule`,
  "OAUTHBEARER": `${PLACE}.oauthbearer.OAuthBearerLoginModule`,
};
export type Mechanism = keyof typeof MODULES;

const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"] as const;
export type Protocol = typeof PROTOCOLS[number];

export const TOPIC = "guarded";
/** Contains characters that parsers may treat as syntax. */
export const PASSWORD = "p=a,s s";
const USERS = ["alice", "bob"];

/** A broker of the site. */
export interface Side extends RunningBroker {
  readonly addressOf: (protocol: Protocol) => string;
}

const newKey = () => generateKeyPairSync("rsa", { modulusLength: 2048 });

/**
 * A test site for authentication: certificates, an HTTPS token issuer, and a broker
 * with one listener of each kind.
 */
export class LoginSite {
  readonly #key = newKey();
  readonly #otherKey = newKey();
  readonly #issuer: Deno.HttpServer<Deno.NetAddr>;

  /** @param work Receives ca.crt and other.crt, and NAME.pem for everyone who presents a certificate. */
  constructor(readonly work: string) {
    const [authority, other] = [testAuthority(), testAuthority("other")];
    const server = identity(authority, "server", {
      hosts: ["localhost", "127.0.0.1"],
    });
    Deno.writeTextFileSync(`${work}/ca.crt`, authority.certificate);
    Deno.writeTextFileSync(`${work}/other.crt`, other.certificate);
    for (
      const [name, { privateKey, chain }] of Object.entries({
        server,
        alice: identity(authority, "alice"),
        bob: identity(authority, "bob"),
        expired: identity(authority, "alice", { days: -5 }),
        early: identity(authority, "alice", { days: 5 }),
        foreign: identity(other, "alice"),
      })
    ) Deno.writeTextFileSync(`${work}/${name}.pem`, privateKey + chain);
    this.#issuer = Deno.serve({
      hostname: "127.0.0.1",
      port: freePorts(),
      cert: server.chain,
      key: server.privateKey,
      onListen: () => {},
    }, (request) => Response.json(this.#respond(request)));
  }

  /** Returns its keys for a GET, and a token for a POST. */
  get issuerUrl(): string {
    return `https://127.0.0.1:${this.#issuer.addr.port}/`;
  }

  /** The JAAS options that make a client trust the issuer. */
  get issuerTrust(): string {
    return `ssl.truststore.type="PEM" ssl.truststore.location="${this.work}/ca.crt"`;
  }

  /** For a wrong password, the token is signed by a key that brokers do not know. */
  tokenOf(user: string, password: string): string {
    return signedToken(
      user,
      (password === PASSWORD ? this.#key : this.#otherKey).privateKey,
    );
  }

  async startBroker(start: StartBroker): Promise<Side> {
    const ports = PROTOCOLS.map(() => freePort());
    const addressOf = (protocol: Protocol) =>
      `127.0.0.1:${ports[PROTOCOLS.indexOf(protocol)]}`;
    const listeners = PROTOCOLS.map((each) => `${each}://${addressOf(each)}`)
      .join();
    const running = await start({
      work: this.work,
      port: ports[0],
      settings: {
        "listeners": listeners +
          (start === startKafka
            ? `,CONTROLLER://127.0.0.1:${ports[0] + 1}`
            : ""),
        "advertised.listeners": listeners,
        ...this.#settings(),
      },
    });
    for (
      const argv of [
        ...USERS.map((
          user,
        ) => ["user", "create", user, "--password-file", "-"]),
        ["acl", "add", "alice", "write", "--topic", TOPIC],
        ["acl", "add", "bob", "describe", "--topic", TOPIC],
        ["topic", "create", TOPIC],
      ]
    ) {
      const { exitCode, stderr } = await runCommand(
        [...argv, "-b", addressOf("PLAINTEXT"), "--timeout", "2m"],
        { stdin: PASSWORD },
      );
      if (exitCode === 0) continue;
      await running.stop();
      throw new Error(stderr);
    }
    return { ...running, addressOf };
  }

  close(): Promise<void> {
    return this.#issuer.shutdown();
  }

  #settings(): Record<string, string> {
    const options: Record<string, string> = {
      PLAIN: USERS.map((user) => `user_${user}="${PASSWORD}"`).join(" "),
      // Apache Kafka creates a token for itself from a line with any option, and needs a
      // name for it.
      OAUTHBEARER: `${this.issuerTrust} unsecuredLoginStringClaim_sub="unused"`,
    };
    const logins = ["sasl_plaintext", "sasl_ssl"].flatMap((listener) => [
      ...Object.entries(MODULES).map(([mechanism, module]) => [
        `listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`,
        `${module} required ${options[mechanism] ?? ""};`,
      ]),
      [
        `listener.name.${listener}.oauthbearer.sasl.server.callback.handler.class`,
        `${PLACE}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
      ],
    ]);
    return {
      ...Object.fromEntries(logins),
      "listener.security.protocol.map": `${
        PROTOCOLS.map((each) => `${each}:${each}`)
      },CONTROLLER:PLAINTEXT`,
      "node.id": "1",
      "inter.broker.listener.name": "PLAINTEXT",
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS",
      "delegation.token.secret.key": "of this run",
      "sasl.enabled.mechanisms": Object.keys(MODULES).join(),
      "sasl.oauthbearer.jwks.endpoint.url": this.issuerUrl,
      "sasl.oauthbearer.expected.audience": "kafka",
      "sasl.oauthbearer.expected.issuer": "logins",
      "ssl.client.auth": "required",
      "ssl.principal.mapping.rules": "RULE:CN=(.*)/$1/",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": `${this.work}/server.pem`,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.location": `${this.work}/ca.crt`,
    };
  }

  #respond({ method, headers }: Request): object {
    if (method === "GET") {
      return {
        keys: [{ ...this.#key.publicKey.export({ format: "jwk" }), kid: "1" }],
      };
    }
    const [user, password] = atob(headers.get("authorization")!.split(" ")[1])
      .split(":");
    return { access_token: this.tokenOf(user, password) };
  }
}

function signedToken(sub: string, key: KeyObject): string {
  const iat = Math.floor(Date.now() / 1000);
  const text = [{ alg: "RS256", kid: "1" }, {
    sub,
    aud: "kafka",
    iss: "logins",
    iat,
    exp: iat + 3600,
  }]
    .map((part) => encodeBase64Url(encodeUtf8(JSON.stringify(part)))).join(".");
  return `${text}.${encodeBase64Url(sign("sha256", encodeUtf8(text), key))}`;
}
