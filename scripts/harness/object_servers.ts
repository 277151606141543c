// Starts S3 servers from conda-forge on loopback: MinIO, and Garage, which has the fewest
// guarantees.
//
//   await using server = await startMinio(directory);
//   const store = await server.open("prefix");

import { AwsV4Signer } from "aws4fetch";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import type { ObjectStore } from "../../core/platform/objects/object_store.ts";
import { openObjectStore } from "../../core/platform/objects/open_store.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { condaTool } from "./install/install.ts";
import { ManagedProcess } from "./process.ts";

const BUCKET = "bucket";
const REGION = "us-east-1";
/** Test credentials, in the form that Garage requires. */
const KEYS = {
  accessKeyId: `GK${"0".repeat(24)}`,
  secretAccessKey: "1".repeat(64),
};

/** A running server with one empty bucket. */
export class ObjectServer implements AsyncDisposable {
  /** The variables that a kq process needs. They hide the user's own AWS files. */
  readonly env: Readonly<Record<string, string>>;

  constructor(readonly endpoint: string, readonly process: ManagedProcess) {
    this.env = {
      AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
      AWS_SESSION_TOKEN: "",
      AWS_PROFILE: "",
      AWS_REGION: REGION,
      AWS_CONFIG_FILE: "/dev/null",
      AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
    };
  }

  /** The URL of a prefix in the bucket, with the endpoint. */
  url(prefix: string): string {
    return `s3://${BUCKET}/${prefix}?endpoint=${this.endpoint}`;
  }

  open(prefix: string): Promise<ObjectStore> {
    return openObjectStore(this.url(prefix), {
      host: denoHost(),
      env: (name) =>
        name === "AWS_EC2_METADATA_DISABLED" ? "true" : this.env[name],
    });
  }

  /** Sends a signed request with the runtime's own client. @param key `""` for the bucket. */
  async fetch(
    method: string,
    key: string,
    body?: Uint8Array<ArrayBuffer>,
  ): Promise<Response> {
    const { url, headers } = await new AwsV4Signer({
      ...KEYS,
      method,
      url: `${this.endpoint}/${BUCKET}${key && "/"}${key}`,
      service: "s3",
      region: REGION,
    }).sign();
    return await fetch(url, { method, headers, body });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process.end("SIGKILL");
  }
}

/** @throws {UnavailableError} If it cannot be installed. */
export async function startMinio(directory: string): Promise<ObjectServer> {
  const program = await condaTool("minio", "minio-server=2025.01.20");
  const address = `127.0.0.1:${freePorts()}`;
  await Deno.mkdir(`${directory}/minio`, { recursive: true });
  const log = `${directory}/minio.log`;
  const process = new ManagedProcess(
    [program, "server", "--address", address, `${directory}/minio`],
    { out: log, err: log },
    {
      HOME: directory,
      MINIO_ROOT_USER: KEYS.accessKeyId,
      MINIO_ROOT_PASSWORD: KEYS.secretAccessKey,
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
    },
  );
  return await withBucket("MinIO", address, process, async () => {});
}

/** @throws {UnavailableError} If it cannot be installed. */
export async function startGarage(directory: string): Promise<ObjectServer> {
  const program = await condaTool("garage", "garage=2.2.0");
  const port = freePorts(2);
  const [address, rpc] = [port, port + 1].map((each) => `127.0.0.1:${each}`);
  const [file, log] = [`${directory}/garage.toml`, `${directory}/garage.log`];
  await Deno.mkdir(directory, { recursive: true });
  await Deno.writeTextFile(
    file,
    `metadata_dir = "${directory}/garage/meta"
data_dir = "${directory}/garage/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "${rpc}"
rpc_public_addr = "${rpc}"
rpc_secret = "${"2".repeat(64)}"
[s3_api]
s3_region = "${REGION}"
api_bind_addr = "${address}"
`,
  );
  const garage = async (...args: string[]) => {
    const { success, stdout, stderr } = await new Deno.Command(program, {
      args: ["-c", file, ...args],
    }).output();
    const text = new TextDecoder().decode(success ? stdout : stderr);
    if (!success) throw new Error(`garage ${args.join(" ")}: ${text}`);
    return text;
  };
  const process = new ManagedProcess([program, "-c", file, "server"], {
    out: log,
    err: log,
  });
  return await withBucket("Garage", address, process, async () => {
    await process.waitUntilReady(
      "Garage",
      () => garage("status").then(() => true, () => false),
    );
    const [node] = (await garage("node", "id", "-q")).split("@");
    await garage("layout", "assign", "-z", "test", "-c", "20G", node);
    await garage("layout", "apply", "--version", "1");
    const { accessKeyId, secretAccessKey } = KEYS;
    await garage("key", "import", "--yes", accessKeyId, secretAccessKey);
    await garage("key", "allow", "--create-bucket", accessKeyId);
  });
}

async function withBucket(
  name: string,
  address: string,
  process: ManagedProcess,
  prepare: () => Promise<void>,
): Promise<ObjectServer> {
  const server = new ObjectServer(`http://${address}`, process);
  try {
    await prepare();
    await process.waitUntilReady(name, async () => {
      const response = await server.fetch("PUT", "").catch(() => null);
      await response?.body?.cancel();
      return response?.ok === true;
    });
    return server;
  } catch (error) {
    await server[Symbol.asyncDispose]();
    throw error;
  }
}
