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
import { CREDENTIAL_CASES } from "../../testing/fixtures/aws_credential_cases.ts";
import { freePorts } from "../../testing/free_ports.ts";
import { ObjectStoreError } from "./object_store.ts";
import { resolveS3Location } from "./s3_location.ts";
import { type S3Limits, S3Store } from "./s3_store.ts";
import { openObjectStore } from "./open_store.ts";
import { proxyFor } from "../http/proxy.ts";
import { connect, createServer } from "node:net";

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
        assert.equal((args[1]?.proxy ?? args[0]).host, "127.0.0.1");
        return real.net.connect(...args);
      },
    }),
    readFile(path) {
      if (path.startsWith("/denied/")) {
        throw new HostError("permission", `Cannot read "${path}"`);
      }
      if (path in files) return encodeUtf8(files[path]);
      throw new HostError("notFound", `Cannot read "${path}"`);
    },
  };
  return {
    host,
    env: (name: string) =>
      ({ AWS_EC2_METADATA_DISABLED: "true", ...env } as Texts)[name],
  };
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

/** A proxy that tunnels every connection to one mock. */
async function tunnelTo(endpoint: string) {
  const port = freePorts(), heads: string[] = [];
  const proxy = createServer((client) => {
    client.once("data", (head) => {
      heads.push(`${head}`);
      const target = connect(Number(new URL(endpoint).port), "127.0.0.1");
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      for (const [from, to] of [[client, target], [target, client]]) {
        from.on("error", () => {}).on("close", () => to.destroy()).pipe(to);
      }
    });
  });
  await new Promise<void>((done) => proxy.listen(port, "127.0.0.1", done));
  return {
    url: `http://u:p@127.0.0.1:${port}`,
    heads,
    [Symbol.asyncDispose]: () =>
      new Promise<void>((done) => proxy.close(() => done())),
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
    [400, "ExpiredTokenException", "unavailable", 5],
    [400, "Throttling", "unavailable", 5],
    [400, "BadDigest", "unavailable", 5],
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

Deno.test("a misspelled S3 URL is not taken for a directory", async () => {
  for (
    const url of [
      "s3:/bucket/x",
      "s3:bucket",
      "S3:/b",
      "s3a:/b",
      "~/x",
      " s3://b",
      "gs://b",
    ]
  ) {
    await assert.rejects(openObjectStore(url, contextOf({})), {
      kind: "misconfigured",
    }, url);
  }
});

Deno.test("Object Lock gets its checksum, and a wrong clock is corrected", async () => {
  await using server = mock(({ headers }) => {
    if (!headers.get("x-amz-date")!.startsWith("2031")) {
      const response = s3Error(403, "RequestTimeTooSkewed");
      response.headers.set("date", "Sun, 01 Jun 2031 00:00:00 GMT");
      return response;
    }
    return headers.get("content-md5") === "kAFQmDzST7DWlj99KOF/cg=="
      ? new Response()
      : s3Error(
        400,
        "InvalidRequest",
        "<Message>Content-MD5 is required</Message>",
      );
  });
  const store = server.open();
  await store.put("a", encodeUtf8("abc"));
  await store.put("b", encodeUtf8("abc"));
  assert.equal(server.requests.length, 4);
});

Deno.test("the shared config may have services, nested and indented settings, or be unreadable", () => {
  const resolve = (config: string, env: Texts = {}) =>
    resolveS3Location(
      "s3://data",
      contextOf({ HOME: "/h", ...env }, { "/h/.aws/config": config }),
    ).bucketUrl;
  const services =
    "[default]\nservices = x\n[services x]\nsts =\n  endpoint_url = http://sts\ns3 =\n  endpoint_url = http://minio";
  assert.equal(resolve(services), "http://minio/data");
  assert.equal(
    resolve(services, { AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "true" }),
    "https://data.s3.us-east-1.amazonaws.com",
  );
  assert.equal(
    resolve(
      "[default]\n  # note\n  region: eu-west-1\n  s3 =\n    addressing_style = path\n    region = x",
    ),
    "https://s3.eu-west-1.amazonaws.com/data",
  );
  assert.equal(
    resolve("", { HOME: "/denied", AWS_USE_FIPS_ENDPOINT: "true" }),
    "https://data.s3-fips.us-east-1.amazonaws.com",
  );
});

Deno.test("a credentials file wins over the environment, and is read again", async () => {
  await using server = mock((request) => new Response(signer(request)));
  const files: Texts = {}, clock = { aheadMs: 0 };
  const open = () =>
    openObjectStore(`s3://bucket?endpoint=${server.endpoint}`, {
      ...contextOf({ ...KEYS, AWS_PROFILE: "other" }, files, clock),
      credentialsFile: "/keys",
    });
  await assert.rejects(open(), /"\/keys" is missing/);
  files["/keys"] = "[default]\naws_access_key_id=ONE\naws_secret_access_key=s";
  const store = await open();
  try {
    assert.equal(decodeUtf8(await store.get("k")), "ONE null");
    files["/keys"] = files["/keys"].replace("ONE", "TWO");
    clock.aheadMs = 61_000;
    assert.equal(decodeUtf8(await store.get("k")), "TWO null");
  } finally {
    store.close();
  }
});

Deno.test("credentials come from an instance profile, a chain of roles, SSO or a process", async () => {
  const clock = { aheadMs: 0 };
  let isDown = false, throttledCount = 0;
  await using server = mock(async (request) => {
    const { pathname, searchParams } = new URL(request.url),
      { headers } = request;
    const Expiration = new Date(Date.now() + clock.aheadMs + 3_600_000)
      .toISOString();
    if (pathname.startsWith("/bucket")) return new Response(signer(request));
    if (isDown) return new Response("", { status: 503 });
    if (pathname === "/latest/api/token") return new Response("token");
    if (pathname.startsWith("/latest")) {
      if (headers.get("x-aws-ec2-metadata-token") !== "token") {
        return new Response("", { status: 401 });
      }
      return pathname.endsWith("/role")
        ? Response.json({
          AccessKeyId: "EC2",
          SecretAccessKey: "s",
          Token: `t${clock.aheadMs}`,
          Expiration,
        })
        : new Response("role\n");
    }
    if (pathname === "/federation/credentials") {
      const sessionToken = `${headers.get("x-amz-sso_bearer_token")}/${
        searchParams.get("role_name")
      }`;
      return Response.json({
        roleCredentials: {
          accessKeyId: "SSO",
          secretAccessKey: "s",
          sessionToken,
        },
      });
    }
    if (throttledCount++ === 0) return s3Error(400, "IDPCommunicationError");
    const form = new URLSearchParams(await request.text());
    return new Response(
      `<AccessKeyId>${
        form.get("RoleArn")
      }</AccessKeyId><SecretAccessKey>s</SecretAccessKey>` +
        `<SessionToken>${signer(request)} ${
          form.get("ExternalId")
        }</SessionToken>`,
    );
  });
  const files = {
    "/h/.aws/config": [
      "[profile first]\nrole_arn=A\ncredential_source=Ec2InstanceMetadata",
      "[profile second]\nrole_arn=B\nsource_profile=first\nexternal_id=e",
      "[profile loop]\nrole_arn=L\nsource_profile=loop",
      "[profile sso]\nsso_session=abc\nsso_account_id=1\nsso_role_name=r\n[sso-session abc]\nsso_region=x",
      `[profile process]\ncredential_process=echo '{"Version":1,"AccessKeyId":"RUN","SecretAccessKey":"s"}'`,
    ].join("\n"),
    "/h/.aws/sso/cache/a9993e364706816aba3e25717850c26c9cd0d89d.json":
      '{"accessToken":"bearer","expiresAt":"2999-01-01T00:00:00Z"}',
  };
  const open = (AWS_PROFILE = "") =>
    server.open(contextOf(
      {
        HOME: "/h",
        AWS_PROFILE,
        AWS_ENDPOINT_URL: server.endpoint,
        AWS_EC2_METADATA_DISABLED: "false",
        AWS_EC2_METADATA_SERVICE_ENDPOINT: server.endpoint,
        AWS_METADATA_SERVICE_TIMEOUT: "60",
      },
      files,
      clock,
    ));
  const signerOf = async (store: S3Store) => decodeUtf8(await store.get("k"));
  assert.equal(await signerOf(open("second")), "B A EC2 t0 null e");
  assert.equal(await signerOf(open("sso")), "SSO bearer/r");
  assert.equal(await signerOf(open("process")), "RUN null");
  await assert.rejects(signerOf(open("loop")), /form a loop/);
  const instance = open();
  assert.equal(await signerOf(instance), "EC2 t0");
  [clock.aheadMs, isDown] = [3_400_000, true];
  assert.equal(await signerOf(instance), "EC2 t0");
  [clock.aheadMs, isDown] = [3_500_000, false];
  assert.equal(await signerOf(instance), "EC2 t3500000");
});

Deno.test("an ECS task's credentials are requested from the agent", async () => {
  await using server = mock((request) =>
    request.url.endsWith("/v2/id")
      ? Response.json({ AccessKeyId: "TASK", SecretAccessKey: "s" })
      : new Response(signer(request))
  );
  const { host, env } = contextOf({
    AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: "/v2/id",
  });
  const hosts: string[] = [], port = Number(new URL(server.endpoint).port);
  // Every connection goes to the mock.
  const net = {
    ...host.net,
    connect: (
      address: { host: string },
    ) => (hosts.push(address.host),
      host.net.connect({ host: "127.0.0.1", port })),
  };
  assert.equal(
    decodeUtf8(await server.open({ host: { ...host, net }, env }).get("k")),
    "TASK null",
  );
  assert.deepEqual(hosts, ["169.254.170.2", "127.0.0.1"]);
});

Deno.test("https goes through a proxy's tunnel, and is verified end to end", async () => {
  const authority = testAuthority();
  const { chain, privateKey } = identity(authority, "s3", {
    hosts: ["s3.test"],
  });
  await using server = mock(() => new Response("value"), {
    cert: chain,
    key: privateKey,
  });
  await using proxy = await tunnelTo(server.endpoint);
  const env = {
    ...KEYS,
    AWS_CA_BUNDLE: "/ca",
    HTTPS_PROXY: proxy.url,
  };
  const get = (name: string) => {
    const store = new S3Store(
      `s3://bucket?endpoint=https://${name}`,
      contextOf(env, { "/ca": authority.certificate }),
    );
    return store.get("k").finally(() => store.close());
  };
  assert.equal(decodeUtf8(await get("s3.test")), "value");
  assert.match(
    proxy.heads[0],
    /^CONNECT s3.test:443 .*proxy-authorization: Basic dTpw/s,
  );
  await assert.rejects(get("other.test"), { kind: "misconfigured" });
  const variables: Texts = {
    https_proxy: "proxy:3128",
    NO_PROXY: "example.com, .internal",
  };
  const isProxied = (name: string) =>
    proxyFor(new URL(`https://${name}`), (key) => variables[key]) !== null;
  assert.deepEqual(
    ["a.example.com", "x.internal", "notexample.com"].map(isProxied),
    [false, false, true],
  );
  const { authorization } = proxyFor(
    new URL("https://store.test"),
    (key) => key === "https_proxy" ? "http://a%40b:100%@proxy.test" : undefined,
  )!;
  assert.equal(authorization, `Basic ${btoa("a@b:100%")}`);
});

Deno.test("every upload to Amazon has a signed CRC-32C, which Object Lock needs", async () => {
  const authority = testAuthority();
  const { chain, privateKey } = identity(authority, "s3", {
    hosts: ["bucket.s3.eu-west-1.amazonaws.com"],
  });
  await using server = mock(() => new Response(), {
    cert: chain,
    key: privateKey,
  });
  await using proxy = await tunnelTo(server.endpoint);
  const store = new S3Store(
    "s3://bucket?region=eu-west-1",
    contextOf({ ...KEYS, AWS_CA_BUNDLE: "/ca", HTTPS_PROXY: proxy.url }, {
      "/ca": authority.certificate,
    }),
  );
  try {
    for (const body of ["123456789", ""]) {
      await store.put("k", encodeUtf8(body));
    }
  } finally {
    store.close();
  }
  // 0xE3069283 is the check value of CRC-32C.
  assert.deepEqual(
    server.requests.map(({ headers }) => headers.get("x-amz-checksum-crc32c")),
    ["4waSgw==", "AAAAAA=="],
  );
  assert.match(
    server.requests[0].headers.get("authorization")!,
    /SignedHeaders=[^,]*x-amz-checksum-crc32c/,
  );
});

Deno.test("plain HTTP goes to a proxy with the whole URL and the proxy's credentials", async () => {
  const bodies: string[] = [];
  await using proxy = mock(async (request) => {
    bodies.push(await request.text());
    return request.headers.get("proxy-authorization") === "Basic dTpw"
      ? new Response("value")
      : new Response("", { status: 407 });
  });
  const use = async (user: string) => {
    const store = new S3Store(
      "s3://bucket?endpoint=http://s3.test:9000",
      contextOf({
        ...KEYS,
        http_proxy: proxy.endpoint.replace("//", `//${user}@`),
      }),
    );
    try {
      await store.put("k", encodeUtf8("abc"));
      return decodeUtf8(await store.get("k"));
    } finally {
      store.close();
    }
  };
  assert.equal(await use("u:p"), "value");
  assert.deepEqual(bodies, ["abc", ""]);
  assert.deepEqual(
    proxy.requests.map(({ url, headers }) => [url, headers.get("host")]),
    Array(2).fill(["http://s3.test:9000/bucket/k", "s3.test:9000"]),
  );
  await assert.rejects(use("u:wrong"), {
    kind: "misconfigured",
    message: /407/,
  });
});

/** STS, the container agent and the instance metadata service in one. */
async function issueCredentials(request: Request): Promise<Response> {
  const { pathname } = new URL(request.url);
  const json = (AccessKeyId: string) =>
    Response.json({ AccessKeyId, SecretAccessKey: "s", Token: "t" });
  if (pathname === "/denied") return s3Error(403, "AccessDenied");
  if (pathname === "/agent") {
    return json(`AGENT${request.headers.get("authorization") ?? ""}`);
  }
  if (pathname.endsWith("/role")) return json("INSTANCE");
  if (request.method !== "POST") return new Response("role");
  const form = new URLSearchParams(await request.text());
  const role = form.get("RoleArn")!.split("/")[1];
  const source = form.get("WebIdentityToken") ?? signer(request).split(" ")[0];
  return new Response(
    `<AccessKeyId>${role}_${source}</AccessKeyId>` +
      "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>",
  );
}

Deno.test("each AWS configuration resolves to its credentials", async () => {
  await using server = mock(issueCredentials);
  const wrong: string[] = [];
  for (const each of CREDENTIAL_CASES) {
    const context = contextOf({
      HOME: "/h",
      AWS_ENDPOINT_URL: server.endpoint,
      AWS_EC2_METADATA_DISABLED: "false",
      AWS_EC2_METADATA_SERVICE_ENDPOINT: server.endpoint,
      AWS_METADATA_SERVICE_TIMEOUT: "30",
      ...JSON.parse(
        JSON.stringify(each.env ?? {}).replace("MOCK", server.endpoint),
      ),
    }, {
      "/h/.aws/config": each.config ?? "",
      "/h/.aws/credentials": each.credentials ?? "",
      "/h/token": "OIDC",
    });
    const query = each.profile ? `?profile=${each.profile}` : "";
    let store: S3Store | undefined, result = "error";
    try {
      store = new S3Store(`s3://bucket/pre${query}`, context);
      await store.get("k");
      result = signer(server.requests.at(-1)!).replace(" null", "");
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error;
    } finally {
      store?.close();
    }
    if (result !== each.result) wrong.push(`${each.name}: ${result}`);
  }
  assert.deepEqual(wrong, []);
});

Deno.test("a ranged read follows Content-Range, whatever the status", async () => {
  let reply = { status: 200, body: "", range: "" };
  await using server = mock(() =>
    new Response(reply.body, {
      status: reply.status,
      headers: reply.range ? { "content-range": `bytes ${reply.range}/6` } : {},
    })
  );
  const store = server.open();
  const read = async (status: number, body: string, range: string) => {
    reply = { status, body, range };
    return decodeUtf8(await store.get("k", { position: 2, sizeBytes: 2 }));
  };
  assert.equal(await read(206, "cd", "2-3"), "cd");
  assert.equal(await read(200, "cd", "2-3"), "cd");
  assert.equal(await read(200, "abcdef", ""), "cd");
  assert.equal(await read(206, "bcdef", "1-5"), "cd");
  await assert.rejects(read(206, "de", "3-4"), /from byte 3 instead of 2/);
});
