// A realm with users, and clusters whose clients, brokers and controllers all use Kerberos.
// A site sets this process's environment, so each file of tests runs in a process of its own.

import { equal } from "node:assert/strict";
import { clientLogin } from "../../../core/client/client_credentials.ts";
import { saslLogin } from "../../../core/client/sasl_authentication.ts";
import { adminConfig } from "../../../core/platform/config/client/client_config.ts";
import { readConfig } from "../../../core/platform/config/table.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import type { Host } from "../../../core/platform/host/host.ts";
import { KafkaConnection } from "../../../core/platform/rpc/client.ts";
import type { ConnectionLogin } from "../../../core/platform/rpc/connection_login.ts";
import {
  identity,
  testAuthority,
} from "../../../core/testing/fixtures/certificates.ts";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import {
  installKerberos,
  KerberosRealm,
} from "../../harness/environment/kerberos_realm.ts";
import { kqCommand, KqProcess } from "../../harness/kq_process.ts";
import { type Properties, writeProperties } from "../../harness/properties.ts";
import { UnavailableError } from "../../harness/unavailable.ts";

export const BROKER = "kafka/localhost";
export const host: Host = denoHost();

const COMMAND_TIMEOUT_MS = 120_000;

/** Whether the tests are skipped, because the KDC cannot be installed. */
export const ignore: boolean = await installKerberos().then(
  () => false,
  (error) => {
    if (!(error instanceof UnavailableError)) throw error;
    console.log(`skipped: ${error.message}`);
    return true;
  },
);

interface RunOptions {
  readonly env?: Record<string, string>;
  readonly input?: string;
}

export interface Result {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Runs a program to its end. */
export async function run(
  [program, ...args]: readonly string[],
  { env, input }: RunOptions = {},
): Promise<Result> {
  const child = new Deno.Command(program, {
    args,
    env,
    stdin: input ? "piped" : "null",
    stdout: "piped",
    stderr: "piped",
    signal: AbortSignal.timeout(COMMAND_TIMEOUT_MS),
  }).spawn();
  if (input) await new Blob([input]).stream().pipeTo(child.stdin);
  const { code, stdout, stderr } = await child.output();
  const decoder = new TextDecoder();
  return { code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
}

/** The output of a program that must succeed. */
export async function outputOf(result: Promise<Result>): Promise<string> {
  const { code, out, err } = await result;
  equal(code, 0, err + out);
  return out;
}

/** alice is a super user, and bob has no permissions. */
export class KerberosSite {
  readonly directory: string = Deno.makeTempDirSync({ prefix: "kq-kerberos-" });
  readonly realm: KerberosRealm = new KerberosRealm(this.directory);
  readonly #clusters: KraftCluster[] = [];
  readonly #jobs: KqProcess[] = [];
  #fileCount = 0;

  /** @param options Of kadmin's `addprinc`, for all principals. */
  constructor(...options: string[]) {
    const env = {
      ...this.realm.env,
      KQ_NO_PROFILE: "1",
      AWS_EC2_METADATA_DISABLED: "true",
    };
    for (const [name, value] of Object.entries(env)) Deno.env.set(name, value);
    for (const name of [BROKER, "alice", "bob"]) {
      this.realm.add(name, ...options);
    }
    const authority = testAuthority();
    const { chain, privateKey } = identity(authority, "broker", {
      hosts: ["localhost"],
    });
    this.write("ca.pem", authority.certificate);
    this.write("broker.pem", privateKey + chain);
  }

  /** The port of the first node's SASL_PLAINTEXT listener. SASL_SSL has the next one. */
  get port(): number {
    return this.#clusters[0].nodes[0].port;
  }

  /** The settings that select the SASL_SSL listener. */
  get tls(): Properties {
    return {
      "bootstrap.servers": `localhost:${this.port + 1}`,
      "security.protocol": "SASL_SSL",
      "ssl.truststore.type": "PEM",
      "ssl.truststore.location": `${this.directory}/ca.pem`,
    };
  }

  /** Formats a cluster, on which kq or Apache Kafka can start. The first call starts the KDC. */
  async addCluster(
    nodes = 1,
    settings: Properties = {},
  ): Promise<KraftCluster> {
    if (this.#clusters.length === 0) await this.realm.start();
    const cluster = new KraftCluster({
      directory: `${this.directory}/cluster-${this.#clusters.length}`,
      nodes,
      isFormattedByKq: true,
      settings: ({ port, controllerPort }) => ({
        ...this.#nodeSettings(port, controllerPort),
        ...settings,
      }),
    });
    this.#clusters.push(cluster);
    for (const { file } of cluster.nodes) {
      Deno.writeTextFileSync(
        file,
        Deno.readTextFileSync(file).replaceAll("@127.0.0.1", "@localhost"),
      );
    }
    await cluster.format();
    return cluster;
  }

  #nodeSettings(port: number, controllerPort: number): Properties {
    const listeners = (host: string): string =>
      `CLEAR://${host}:${port},SECURE://${host}:${
        port + 1
      },CONTROLLER://${host}:${controllerPort}`;
    return {
      "listeners": listeners("127.0.0.1"),
      "advertised.listeners": listeners("localhost"),
      "listener.security.protocol.map":
        "CLEAR:SASL_PLAINTEXT,SECURE:SASL_SSL,CONTROLLER:SASL_SSL",
      "inter.broker.listener.name": "SECURE",
      "sasl.mechanism.inter.broker.protocol": "GSSAPI",
      "sasl.kerberos.service.name": "kafka",
      ...Object.fromEntries(
        ["clear", "secure", "controller"].map((
          name,
        ) => [
          `listener.name.${name}.gssapi.sasl.jaas.config`,
          this.realm.jaas(BROKER),
        ]),
      ),
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": `${this.directory}/broker.pem`,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.location": `${this.directory}/ca.pem`,
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:kafka;User:alice",
      "offsets.topic.num.partitions": "1",
      "connection.failed.authentication.delay.ms": "0",
    };
  }

  /** The settings of a Java client with a keytab. */
  as(principal: string, keytab?: string): Properties {
    return {
      "sasl.kerberos.service.name": "kafka",
      "sasl.jaas.config": this.realm.jaas(principal, keytab),
    };
  }

  /** Returns the file's path. */
  write(name: string, text: string): string {
    const path = `${this.directory}/${name}`;
    Deno.writeTextFileSync(path, text);
    return path;
  }

  /** The flags of a client of the first cluster. */
  flags(settings: Properties): string[] {
    const path = `${this.directory}/${this.#fileCount++}.properties`;
    writeProperties(path, {
      "security.protocol": "SASL_PLAINTEXT",
      ...settings,
    });
    return [
      "--bootstrap-server",
      settings["bootstrap.servers"] ?? `localhost:${this.port}`,
      "--command-config",
      path,
    ];
  }

  kq(
    command: string,
    settings: Properties,
    options?: RunOptions,
  ): Promise<Result> {
    return run(
      [...kqCommand(), ...command.split(" "), ...this.flags(settings)],
      options,
    );
  }

  /** Starts a kq command that runs until it is stopped. */
  startJob(args: readonly string[]): KqProcess & { output(): string } {
    const out = `${this.directory}/${this.#fileCount++}.log`;
    const job = new KqProcess(args, { out, err: out });
    this.#jobs.push(job);
    return Object.assign(job, { output: () => Deno.readTextFileSync(out) });
  }

  /** The authentication of a client in this process. @param alter Replaces the tokens that it sends. */
  login(
    settings: Properties,
    alter?: (token: Uint8Array, index: number) => Uint8Array,
  ): ConnectionLogin {
    const texts = new Map(
      Object.entries({
        "bootstrap.servers": `localhost:${this.port}`,
        ...settings,
      }),
    );
    const login = saslLogin(host, clientLogin(readConfig(adminConfig, texts)));
    if (alter === undefined) return login;
    return (channel) => {
      let index = 0;
      return login({
        ...channel,
        send: (api, version, request) => {
          const { authBytes } = request as { authBytes?: Uint8Array };
          return channel.send(
            api,
            version,
            authBytes
              ? { ...request, authBytes: alter(authBytes, index++) }
              : request,
          );
        },
      });
    };
  }

  /** Connects, authenticates and disconnects. */
  async connect(login: ConnectionLogin): Promise<void> {
    const connection = await KafkaConnection.open(host, {
      host: "localhost",
      port: this.port,
    }, { clientId: "test", login });
    connection.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const job of this.#jobs) await job.end("SIGKILL");
    for (const cluster of this.#clusters) await cluster.stop("SIGKILL");
    await this.realm.stop();
    await Deno.remove(this.directory, { recursive: true });
  }
}
