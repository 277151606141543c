import { deepEqual, equal, throws } from "node:assert/strict";
import { decodeUtf8, encodeBase64Url, encodeUtf8 } from "../../base/bytes.ts";
import { clientLogin } from "../../../client/client_credentials.ts";
import { adminConfig } from "../../config/client/client_config.ts";
import { Secret } from "../../config/secret.ts";
import { readConfig } from "../../config/table.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { parseJwt } from "./jwt.ts";
import { BearerClient, BearerServer } from "./oauthbearer.ts";
import { unsecuredIssuer, unsecuredValidator } from "./unsecured_jwt.ts";

type Options = Record<string, string>;

const NOW_S = 1_800_000_000;
const CLAIMS = { sub: "alice", iat: NOW_S - 10, exp: NOW_S + 60 };
const SUB = { unsecuredLoginStringClaim_sub: "alice" };

const mapOf = (options: Options) => new Map(Object.entries(options));

function tokenOf(changes: object, alg = "none", signature = ""): string {
  return [{ alg }, { ...CLAIMS, ...changes }]
    .map((part) => `${encodeBase64Url(encodeUtf8(JSON.stringify(part)))}.`)
    .join("") + signature;
}

function validate(token: string, options: Options = {}) {
  return unsecuredValidator(mapOf(options), "jaas")(token, NOW_S * 1000);
}

Deno.test("an unsecured token has the claims of the login options", () => {
  const issue = (options: Options) =>
    unsecuredIssuer(mapOf(options), "jaas")(NOW_S * 1000);
  deepEqual(validate(issue(SUB)), {
    name: "alice",
    endsMs: (NOW_S + 3600) * 1000,
  });
  const { algorithm, claims, token } = parseJwt(issue({
    unsecuredLoginPrincipalClaimName: "user",
    unsecuredLoginStringClaim_user: 'b"ob',
    unsecuredLoginNumberClaim_level: "1.5",
    unsecuredLoginListClaim_scope: "|a,b|c",
    unsecuredLoginListClaim_none: "|",
    unsecuredLoginLifetimeSeconds: "5",
  }));
  deepEqual([algorithm, token.split(".")[2]], ["none", ""]);
  deepEqual(claims, {
    user: 'b"ob',
    level: 1.5,
    scope: ["a,b", "c"],
    none: [],
    iat: NOW_S,
    exp: NOW_S + 5,
  });
});

Deno.test("invalid options are rejected by name", () => {
  const logins: Options[] = [
    { unsecuredLoginStringClaim_sub: " " },
    { unsecuredLoginNumberClaim_exp: "1" },
    { unsecuredLoginNumberClaim_level: "high" },
    { unsecuredLoginLifetimeSeconds: "1h" },
  ];
  for (const options of logins) {
    throws(
      () => unsecuredIssuer(mapOf({ ...SUB, ...options }), "jaas"),
      new RegExp(`jaas: option ${Object.keys(options)}: expected`),
    );
  }
  const validators: Options[] = [
    { unsecuredValidatorAllowableClockSkewMs: "-1" },
    { unsecuredValidatorRequiredScope: 'a"b' },
  ];
  for (const options of validators) {
    throws(
      () => unsecuredValidator(mapOf(options), "jaas"),
      new RegExp(`jaas: option ${Object.keys(options)}: expected`),
    );
  }
});

Deno.test("the validator checks the principal, the times and the scope", () => {
  const skew = { unsecuredValidatorAllowableClockSkewMs: "2000" };
  const scope = { unsecuredValidatorRequiredScope: "read  write" };
  const cases: [changes: object, Options, rejection: RegExp | null][] = [
    [{ sub: undefined }, {}, /has no sub/],
    [{ sub: 5 }, {}, /has no sub/],
    [{}, { unsecuredValidatorPrincipalClaimName: "user" }, /has no user/],
    [{ exp: undefined }, {}, /no time exp/],
    [{ iat: "now" }, {}, /no time iat/],
    [{ iat: undefined }, {}, null],
    [{ exp: NOW_S }, {}, /has expired/],
    [{ exp: NOW_S - 1 }, skew, null],
    [{ exp: NOW_S - 2 }, skew, /has expired/],
    [{ iat: NOW_S + 0.001 }, {}, /not valid yet/],
    [{ iat: NOW_S + 2 }, skew, null],
    [{ iat: NOW_S + 1, exp: NOW_S + 1 }, skew, /does not expire after/],
    [{ scope: ["write", "read", "more"] }, scope, null],
    [{ scope: ["read"] }, scope, /lacks the scope write/],
    [{ scope: "read write" }, scope, /lacks the scope read/],
    [{}, scope, /lacks the scope read/],
    [{ scp: "read" }, {
      unsecuredValidatorRequiredScope: "read",
      unsecuredValidatorScopeClaimName: "scp",
    }, null],
  ];
  for (const [changes, options, rejection] of cases) {
    const check = () => validate(tokenOf(changes), options).name;
    if (rejection === null) equal(check(), "alice");
    else throws(check, rejection);
  }
  throws(() => validate(tokenOf({}, "RS256")), /is signed/);
  throws(() => validate(tokenOf({}, "none", "AAAA")), /is signed/);
});

Deno.test("a client gets Kafka's status for a missing scope", async () => {
  const server = new BearerServer((token) =>
    validate(token, { unsecuredValidatorRequiredScope: "a b" })
  );
  const { token, login } = await server.respond(
    new BearerClient(new Secret(tokenOf({}))).first(),
  );
  equal(login, null);
  equal(decodeUtf8(token), '{"status":"insufficient_scope", "scope":"[a, b]"}');
});

Deno.test("a client sends an unsecured token only if it has no other source", async () => {
  const loginWith = (options: string) =>
    clientLogin(readConfig(
      adminConfig,
      mapOf({
        "bootstrap.servers": "localhost:9092",
        "sasl.mechanism": "OAUTHBEARER",
        "sasl.jaas.config":
          `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ${options};`,
      }),
    ));
  const sub = 'unsecuredLoginStringClaim_sub="alice"';
  const client = await loginWith(`${sub} unsecuredLoginExtension_trace="1"`)
    .begin(simHost(1).host);
  const [, auth, extension] = decodeUtf8(client.first()).split("\x01");
  equal(parseJwt(auth.slice("auth=Bearer ".length)).claims.sub, "alice");
  equal(extension, "trace=1");
  for (const options of ["", `${sub} clientId="app"`]) {
    throws(() => loginWith(options), /token\.endpoint\.url: expected/);
  }
});
