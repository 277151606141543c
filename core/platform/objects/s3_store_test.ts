// S3Store against a scripted server on loopback. `scripts/conformance/object_stores.ts` runs
// it against real servers.

import assert from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../base/bytes.ts";
import { denoHost } from "../host/deno_host.ts";
import { HostError } from "../host/host.ts";
import {
  identity,
  testAuthority,
} from "../../testing/fixtures/certificates.ts";
import { freePorts } from "../../testing/free_ports.ts";
import { resolveS3Location } from "./s3_location.ts";
import { type S3Limits, S3Store } from "./s3_store.ts";

type Texts = Record<string, string>;
type Handler = (request: Request) => Response | Promise<Response>;

const KEYS = { AWS_ACCESS_KEY_ID: "ENV", AWS_SECRET_ACCESS_KEY: "secret" };

/** Only these variables and files exist, and only loopback can be reached. */
function contextOf(env: Texts, files: Texts = {}, clock = { aheadMs: 0 }) {
  const real = denoHost();
  const host: typeof real = {
    ...real,
    clock: { ...real.clock, wallMs: () => Date.now() + clock.aheadMs },
    net: Object.assign(Object.create(real.net), {
      connect: (...args: Parameters<typeof real.net.connect>) => {
        assert.equal(args[0].host, "127.0.0.1");
        return real.net.connect(...args);
      },
    }),
    readFile(path) {
      if (path in files) return encodeUtf8(files[path]);
      throw new HostError("notFound", `Cannot read "${path}"`);
    },
  };
  return { host, env: (name: string) => env[name] };
}

function mock(handle: Handler, tls?: { cert: string; key: string }) {
  const port = freePorts();
  const requests: Request[] = [];
  const stores: S3Store[] = [];
  const server = Deno.serve(
    { hostname: "127.0.0.1", port, onListen() {}, ...tls },
    (request) => {
      requests.push(new Request(request.url, { headers: request.headers }));
      return handle(request);
    },
  );
  const endpoint = `${tls ? "https" : "http"}://127.0.0.1:${port}`;
  return {
    endpoint,
    requests,
    open(context = contextOf(KEYS), limits: Partial<S3Limits> = {}) {
      const url = `s3://bucket/pre?endpoint=${endpoint}`;
      const backoff = { firstMs: 1, maxMs: 1 };
      stores.push(new S3Store(url, context, { backoff, ...limits }));
      return stores.at(-1)!;
    },
    async [Symbol.asyncDispose]() {
      for (const store of stores) store.close();
      await server.shutdown();
    },
  };
}

function s3Error(status: number, code: string, more = ""): Response {
  return new Response(`<Error><Code>${code}</Code>${more}</Error>`, { status });
}

function signer(request: Request): string {
  const id = /Credential=(\w+)/.exec(request.headers.get("authorization")!)![1];
  return `${id} ${request.headers.get("x-amz-security-token")}`;
}

Deno.test("each error response has its kind, and only some are retried", async () => {
  const cases: [number, string, string, number][] = [
    [404, "NoSuchKey", "notFound", 1],
    [404, "NoSuchBucket", "misconfigured", 1],
    [404, "", "misconfigured", 1],
    [403, "AccessDenied", "denied", 1],
    [507, "XMinioStorageFull", "full", 1],
    [400, "XMinioAdminBucketQuotaExceeded", "full", 1],
    [503, "SlowDown", "unavailable", 5],
    [400, "ExpiredToken", "unavailable", 5],
  ];
  let respond = () => new Response();
  await using server = mock(() => respond());
  const store = server.open();
  for (const [status, code, kind, attempts] of cases) {
    respond = () => s3Error(status, code);
    await assert.rejects(store.get("k"), {
      kind,
      message: /^Cannot read s3:\/\/bucket\/pre\/k: /,
    });
    assert.equal(server.requests.splice(0).length, attempts, code);
  }
  respond = () => s3Error(301, "Moved", "<Region>eu-west-1</Region>");
  await assert.rejects(store.get("k"), /add \?region=eu-west-1/);
  respond = () => new Response("<html>It works</html>");
  await assert.rejects(store.listFolders(""), /not an S3 listing/);
  let failures = 2;
  respond = () => failures-- > 0 ? s3Error(500, "") : new Response("0123456");
  const part = await store.get("k", { position: 2, sizeBytes: 3 });
  assert.equal(decodeUtf8(part), "234");
});

Deno.test("a request to a server that hangs ends at its deadline, or on close", async () => {
  const released = Promise.withResolvers<Response>();
  await using server = mock(() => released.promise.then((r) => r.clone()));
  const store = server.open(undefined, { stallMs: 20, attempts: 2 });
  await assert.rejects(store.get("k"), {
    kind: "unavailable",
    message: /did not respond for 20 ms \(after 2 attempts\)/,
  });
  const patient = server.open();
  const reading = patient.get("k");
  patient.close();
  await assert.rejects(reading, { kind: "closed" });
  released.resolve(new Response());
});

Deno.test("https trusts only the configured CA", async () => {
  const authority = testAuthority();
  const { chain, privateKey } = identity(authority, "s3", {
    hosts: ["127.0.0.1"],
  });
  await using server = mock(() => new Response("value"), {
    cert: chain,
    key: privateKey,
  });
  const trusting = ({ certificate }: typeof authority) =>
    server.open(
      contextOf({ ...KEYS, AWS_CA_BUNDLE: "/ca" }, { "/ca": certificate }),
    );
  assert.equal(decodeUtf8(await trusting(authority).get("k")), "value");
  await assert.rejects(trusting(testAuthority("other")).get("k"), {
    kind: "misconfigured",
  });
  assert.equal(server.requests.length, 1);
});

Deno.test("credentials come from variables, profiles, web identity or the container agent", async () => {
  const clock = { aheadMs: 0 };
  let issued = 0;
  await using server = mock(async (request) => {
    const Expiration = new Date(Date.now() + clock.aheadMs + 3_600_000)
      .toISOString();
    if (request.url.endsWith("/agent")) {
      return Response.json({
        AccessKeyId: "AGENT",
        SecretAccessKey: "s",
        Token: request.headers.get("authorization"),
        Expiration,
      });
    }
    if (request.method !== "POST") return new Response(signer(request));
    const form = new URLSearchParams(await request.text());
    return new Response(
      `<AccessKeyId>STS${++issued}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>` +
        `<SessionToken>${form.get("WebIdentityToken")}</SessionToken>` +
        `<Expiration>${Expiration}</Expiration>`,
    );
  });
  const files = {
    "/home/.aws/credentials":
      "[default]\naws_access_key_id = FILE\naws_secret_access_key=s\n",
    "/home/.aws/config":
      "[profile web]\nrole_arn=r\nweb_identity_token_file=/token\n[profile sso]\nsso_session=x",
    "/token": "jwt\n",
  };
  const open = (env: Texts) => server.open(contextOf(env, files, clock));
  const signerOf = async (store: S3Store) => decodeUtf8(await store.get("k"));
  const HOME = "/home";
  assert.equal(await signerOf(open({ ...KEYS, HOME })), "ENV null");
  assert.equal(await signerOf(open({ HOME })), "FILE null");
  assert.equal(await signerOf(open({ HOME, AWS_PROFILE: "web" })), "STS1 jwt");
  const web = open({
    AWS_WEB_IDENTITY_TOKEN_FILE: "/token",
    AWS_ROLE_ARN: "r",
  });
  assert.equal(await signerOf(web), "STS2 jwt");
  assert.equal(await signerOf(web), "STS2 jwt");
  clock.aheadMs = 3_500_000;
  assert.equal(await signerOf(web), "STS3 jwt");
  const agent = open({
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${server.endpoint}/agent`,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: "/token",
  });
  assert.equal(await signerOf(agent), "AGENT jwt");
  await assert.rejects(open({}).get("k"), /no credentials found/);
  await assert.rejects(open({ HOME, AWS_PROFILE: "sso" }).get("k"), /sso_s/);
  assert.throws(() => open({ HOME, AWS_PROFILE: "none" }), /profile "none"/);
});

Deno.test("an S3 URL resolves to the address of its bucket", () => {
  const resolve = (url: string, env: Texts = {}) =>
    resolveS3Location(url, contextOf(env));
  assert.equal(
    resolve("s3://data/a/b/", { AWS_REGION: "eu-west-1" }).bucketUrl,
    "https://data.s3.eu-west-1.amazonaws.com",
  );
  assert.equal(
    resolve("s3://my.data").bucketUrl,
    "https://s3.us-east-1.amazonaws.com/my.data",
  );
  assert.equal(
    resolve("s3://data", { AWS_ENDPOINT_URL: "http://minio:9000/" }).bucketUrl,
    "http://minio:9000/data",
  );
  assert.equal(resolve("s3://data/a/b/").prefix, "a/b/");
  for (
    const url of [
      "s3://",
      "s3://id:sec/ret@data",
      "s3://data/a b",
      "s3://data?regio=x",
      "s3://data?endpoint=minio:9000",
      "s3://data?endpoint=",
    ]
  ) assert.throws(() => resolve(url), { kind: "misconfigured" }, url);
});
