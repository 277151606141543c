// Roles and SSO tokens. No request leaves the process.

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../base/bytes.ts";
import { denoHost } from "../host/deno_host.ts";
import type { HttpPool, PooledRequest } from "../http/http_pool.ts";
import { CredentialSource } from "./aws_credentials.ts";
import type { CredentialScope } from "./aws_issuers.ts";

const CONFIG = `[default]
sso_session=abc
sso_account_id=1
sso_role_name=r
[sso-session abc]
sso_region=eu-west-1
[profile team]
aws_access_key_id=TEAM
aws_secret_access_key=s`;

class AwsHome implements Disposable {
  readonly #path = Deno.makeTempDirSync();
  readonly cache =
    `${this.#path}/.aws/sso/cache/a9993e364706816aba3e25717850c26c9cd0d89d.json`;
  readonly requests: PooledRequest[] = [];
  readonly warnings: string[] = [];
  /** Of STS and OIDC. The SSO portal returns its bearer token as the access key id. */
  response: [status: number, text: string] = [500, ""];

  constructor() {
    Deno.mkdirSync(`${this.#path}/.aws/sso/cache`, { recursive: true });
    Deno.writeTextFileSync(`${this.#path}/.aws/config`, CONFIG);
  }

  cacheToken(leftMs: number): void {
    Deno.writeTextFileSync(
      this.cache,
      JSON.stringify({
        accessToken: "old",
        expiresAt: new Date(Date.now() + leftMs),
        refreshToken: "r1",
        clientId: "c",
        clientSecret: "s",
        registrationExpiresAt: "2999-01-01T00:00:00Z",
      }),
    );
  }

  async accessKeyId(scope: Partial<CredentialScope> = {}): Promise<string> {
    const variables: Record<string, string> = {
      HOME: this.#path,
      AWS_EC2_METADATA_DISABLED: "true",
    };
    const send: HttpPool["send"] = (request) => {
      const accessKeyId = request.headers["x-amz-sso_bearer_token"];
      if (!accessKeyId) this.requests.push(request);
      const [status, text] = accessKeyId
        ? [
          200,
          JSON.stringify({
            roleCredentials: { accessKeyId, secretAccessKey: "s" },
          }),
        ]
        : this.response;
      return Promise.resolve({
        status,
        header: () => null,
        body: encodeUtf8(text),
      });
    };
    const source = new CredentialSource(
      {
        host: { ...denoHost(), warn: (line) => this.warnings.push(line) },
        env: (name) => variables[name],
      },
      { region: "eu-west-1", customEndpoint: null, profile: null, ...scope },
      { send },
    );
    return (await source.get()).accessKeyId;
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#path, { recursive: true });
  }
}

Deno.test("an expired SSO token is refreshed once, and saved for other programs", async () => {
  using home = new AwsHome();
  home.cacheToken(-1000);
  home.response = [
    200,
    '{"accessToken":"new","expiresIn":3600,"refreshToken":"r2"}',
  ];
  equal(await home.accessKeyId(), "new");
  equal(await home.accessKeyId(), "new");
  deepEqual(home.requests.map(({ url }) => url.href), [
    "https://oidc.eu-west-1.amazonaws.com/token",
  ]);
  deepEqual(JSON.parse(decodeUtf8(home.requests[0].body as Uint8Array)), {
    grantType: "refresh_token",
    clientId: "c",
    clientSecret: "s",
    refreshToken: "r1",
  });
  match(
    Deno.readTextFileSync(home.cache),
    /"refreshToken":"r2","clientId":"c"/,
  );
  equal(Deno.statSync(home.cache).mode! & 0o777, 0o600);
});

Deno.test("a failed SSO refresh matters only once the token has expired", async () => {
  using home = new AwsHome();
  home.cacheToken(600_000);
  equal(await home.accessKeyId(), "old");
  home.cacheToken(-1000);
  await rejects(home.accessKeyId(), { kind: "unavailable" });
  home.response = [400, '{"error":"invalid_grant"}'];
  await rejects(home.accessKeyId(), /run aws sso login/);
});

Deno.test("aws-global is STS's global endpoint, and only a named profile replaces a denied role", async () => {
  using home = new AwsHome();
  const scope: Partial<CredentialScope> = {
    region: "aws-global",
    profile: "team",
    role: (key) => key === "role_arn" ? "reader" : undefined,
  };
  await rejects(home.accessKeyId(scope), { kind: "unavailable" });
  equal(home.requests[0].url.host, "sts.amazonaws.com");
  match(home.requests[0].headers.authorization, /us-east-1\/sts/);
  home.response = [403, "<Code>AccessDenied</Code>"];
  equal(await home.accessKeyId(scope), "TEAM");
  match(home.warnings.join(), /cannot assume reader/);
  home.cacheToken(3_600_000);
  await rejects(home.accessKeyId({ ...scope, profile: null }), /AccessDenied/);
});
