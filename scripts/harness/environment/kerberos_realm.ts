// A temporary Kerberos realm: MIT's KDC on loopback, without any DNS lookups. It trusts a
// second realm, which the same process serves.

import { execFileSync } from "node:child_process";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { debianTool } from "../install/install.ts";
import { ManagedProcess } from "../process.ts";

export const REALM = "EXAMPLE.COM";
export const FOREIGN_REALM = "EXAMPLE.ORG";

const KDC = "/usr/sbin/krb5kdc";
const KADMIN = "/usr/sbin/kadmin.local";

/** Installs the KDC and its tools. @throws {UnavailableError} */
export async function installKerberos(): Promise<void> {
  await debianTool(KDC, "krb5-kdc");
  await debianTool(KADMIN, "krb5-admin-server");
  await debianTool("kinit", "krb5-user");
}

export class KerberosRealm {
  readonly configPath: string;
  /** The variables that keep a process from using this machine's own Kerberos files. */
  readonly env: Record<string, string>;
  #kdc: ManagedProcess | null = null;

  /** Creates the databases in an existing directory. */
  constructor(readonly directory: string) {
    this.configPath = `${directory}/krb5.conf`;
    this.env = {
      KRB5_CONFIG: this.configPath,
      KRB5_KDC_PROFILE: this.configPath,
      KRB5CCNAME: `FILE:${directory}/no-tickets`,
      KRB5_KTNAME: `${directory}/no-keytab`,
      KRB5_CLIENT_KTNAME: `${directory}/no-keytab`,
      KRB5RCACHEDIR: directory,
      JAVA_TOOL_OPTIONS: `-Djava.security.krb5.conf=${this.configPath}`,
    };
    Deno.writeTextFileSync(this.configPath, configText(directory, freePorts()));
    for (const realm of [REALM, FOREIGN_REALM]) {
      this.#run(
        "/usr/sbin/kdb5_util",
        "-r",
        realm,
        "create",
        "-s",
        "-P",
        "temporary",
      );
      this.#run(
        KADMIN,
        "-r",
        realm,
        "addprinc",
        "-pw",
        "trust",
        `krbtgt/${REALM}@${FOREIGN_REALM}`,
      );
    }
  }

  get kdc(): ManagedProcess {
    if (this.#kdc === null) throw new Error("the KDC was not started");
    return this.#kdc;
  }

  /** Starts or restarts the KDC. */
  async start(env: Record<string, string> = {}): Promise<void> {
    await this.stop();
    const log = `${this.directory}/kdc.log`;
    Deno.writeTextFileSync(log, "");
    this.#kdc = new ManagedProcess(
      [KDC, "-n", "-r", REALM, "-r", FOREIGN_REALM],
      { out: log, err: log },
      { ...this.env, ...env },
    );
    await this.#kdc.waitUntilReady(
      "the KDC",
      () => this.log().includes("commencing operation"),
    );
  }

  async stop(): Promise<void> {
    await this.#kdc?.end("SIGKILL");
  }

  /** The KDC's output since its start. */
  log(): string {
    return Deno.readTextFileSync(`${this.directory}/kdc.log`);
  }

  /** Creates a principal and its keytab. @param options Of kadmin's `addprinc`. */
  add(principal: string, ...options: string[]): void {
    this.#admin(principal, "addprinc", "-randkey", ...options);
    this.changeKey(principal, this.keytab(principal));
  }

  /** Gives a principal a new key, and adds it to a keytab. */
  changeKey(principal: string, keytab: string): void {
    this.#admin(principal, "ktadd", "-k", keytab);
  }

  /** Changes the version of a principal's key in the KDC only. */
  renumberKey(principal: string, version: number): void {
    this.#admin(principal, "modprinc", "-kvno", String(version));
  }

  keytab(principal: string): string {
    return `${this.directory}/${principal.replace("/", "_")}.keytab`;
  }

  /** The value of `sasl.jaas.config` for a principal's keytab. */
  jaas(principal: string, keytab = this.keytab(principal)): string {
    const name = principal.includes("@") ? principal : `${principal}@${REALM}`;
    return `com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="${keytab}" principal="${name}";`;
  }

  /** Runs kinit, and returns the variable that selects its ticket cache. */
  kinit(principal: string, ...options: string[]): { KRB5CCNAME: string } {
    const cache = `FILE:${this.directory}/${principal}.tickets`;
    this.#run(
      "kinit",
      "-c",
      cache,
      "-kt",
      this.keytab(principal),
      ...options,
      principal,
    );
    return { KRB5CCNAME: cache };
  }

  #admin(principal: string, ...command: string[]): void {
    this.#run(
      KADMIN,
      "-r",
      principal.split("@")[1] ?? REALM,
      ...command,
      principal,
    );
  }

  #run(program: string, ...args: string[]): void {
    execFileSync(program, args, {
      env: { ...Deno.env.toObject(), ...this.env },
      stdio: "pipe",
    });
  }
}

/** The small clock skew lets short tickets really expire. */
function configText(directory: string, port: number): string {
  const section = (realm: string): string =>
    `  ${realm} = {
    kdc = 127.0.0.1:${port}
    kdc_listen = 127.0.0.1:${port}
    kdc_tcp_listen = 127.0.0.1:${port}
    database_name = ${directory}/${realm}
    key_stash_file = ${directory}/${realm}.stash
    max_renewable_life = 1d
  }`;
  return `[libdefaults]
  default_realm = ${REALM}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_uri_lookup = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  clockskew = 15
[realms]
${section(REALM)}
${section(FOREIGN_REALM)}
[logging]
  default = STDERR
`;
}
