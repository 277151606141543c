// TLS and authentication on every link between the processes of a run, using the commands
// and files of docs/operate/security.md. Coordinators also keep a plaintext port, through which a
// run monitors them.

import { parseProperties } from "../../../core/platform/config/properties.ts";
import { provideValues } from "../../../core/platform/config/providers.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { mustRun } from "../commands.ts";
import type { ServerProcess } from "../ensemble/ensemble_process.ts";

const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const QUORUM_LOGINS = `QuorumServer { ${DIGEST} user_zk="p=a,ß s"; };
QuorumLearner { ${DIGEST} username="zk" password="p=a,ß s"; };
`;

/** Sets up TLS and authentication on every link between the processes of a run. */
export class LinkSecurity {
  readonly #files: string;

  private constructor(certs: string) {
    this.#files = `${certs}/cluster`;
  }

  /** @param hosts Hosts besides this machine. */
  static async make(
    work: string,
    hosts: readonly string[] = [],
  ): Promise<LinkSecurity> {
    const names = ["localhost", "127.0.0.1", ...hosts].flatMap((
      host,
    ) => ["--host", host]);
    await mustRun(["certs", "create", `${work}/certs`, "--cluster", ...names]);
    await Deno.writeTextFile(`${work}/certs/cluster/jaas.conf`, QUORUM_LOGINS);
    return new LinkSecurity(`${work}/certs`);
  }

  get brokerFile(): string {
    return `${this.#files}/server.properties`;
  }

  /** The configuration of a client that may do everything. */
  get clientConfig(): Record<string, string> {
    return this.#read("admin.properties");
  }

  /** The broker settings for its connection to the coordinator. */
  get coordinatorSettings(): Record<string, string> {
    return Object.fromEntries(
      Object.entries(this.#read("server.properties")).filter(([key]) =>
        key.startsWith("zookeeper.")
      ),
    );
  }

  /** Adds to the configuration of a server. @returns Its port for clients with TLS. */
  secure(server: ServerProcess, address = "127.0.0.1"): number {
    const port = freePorts();
    const lines = Object.entries({
      ...this.#read("zoo.cfg"),
      "security.strict": false,
      "secureClientPort": port,
      "secureClientPortAddress": address,
      "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
      "quorum.auth.enableSasl": true,
      "quorum.auth.learnerRequireSasl": true,
      "quorum.auth.serverRequireSasl": true,
    }).map(([key, value]) => `${key}=${value}\n`);
    // If a setting appears twice, the last value wins: the run's own.
    const own = Deno.readTextFileSync(server.configFile);
    Deno.writeTextFileSync(server.configFile, lines.join("") + own);
    server.javaOptions = [
      `-Djava.security.auth.login.config=${this.#files}/jaas.conf`,
    ];
    return port;
  }

  /** Call before the first broker runs. */
  async createUsers(connect: string): Promise<void> {
    for (const user of ["broker", "admin"]) {
      await mustRun([
        ...["user", "create", user],
        ...["--password-file", `${this.#files}/${user}.password`],
        ...["-z", connect, "--zk-tls-config-file", this.brokerFile],
      ]);
    }
  }

  #read(name: string): Record<string, string> {
    const file = parseProperties(
      Deno.readFileSync(`${this.#files}/${name}`),
      name,
    );
    provideValues(file, { readFile: Deno.readFileSync, env: () => undefined });
    return Object.fromEntries(file.texts);
  }
}
