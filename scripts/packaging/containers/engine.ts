// Runs an unpacked image as containers: each has its own mount, PID, UTS and network
// namespaces and an overlay of the image, and all share a bridge with no route out.
//
// The calling process must be root in new mount, network and PID namespaces, so that
// everything ends with it.

import { lstatSync } from "node:fs";
import { dirname, join } from "node:path/posix";
import { run } from "../bundle.ts";
import { put } from "../tree.ts";

/** Without a source it is a new volume, owned as its folder in the image, or else by root. */
export interface Mount {
  readonly source?: string;
  /** Containers share the volumes that have the same name. */
  readonly volume?: string;
  readonly target: string;
}

/** What a compose service and a pod have in common. */
export interface ContainerSpec {
  /** The host name first, then other names that resolve to the container. */
  readonly names: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly entrypoint?: readonly string[] | null;
  readonly command?: readonly string[] | null;
  readonly mounts: readonly Mount[];
  /** `UID` or `UID:GID`, in place of the image's user. */
  readonly user?: string;
  /** An unpacked image that differs from that of the other containers. */
  readonly bundle?: string;
  readonly isReadOnly?: boolean;
}

interface ImageProcess {
  readonly env: string[];
  readonly args: string[];
  readonly cwd: string;
  readonly user: { readonly uid: number; readonly gid: number };
}

/** The containers' gateway, in the network namespace of the calling process. */
export const HOST_ADDRESS = "10.99.0.1";
export const BRIDGE = "bridge0";
/** Otherwise the address changes as containers come and go. */
const BRIDGE_MAC = "02:00:00:00:00:01";

/** What root may do in a container: a subset of Docker's default capabilities. */
const CAPABILITIES =
  "-all,+chown,+dac_override,+fowner,+kill,+setgid,+setuid,+net_bind_service,+sys_chroot";
const LINKS_MAX = 40;
const POLL_MS = 200;
const TIMEOUT_MS = 120_000;

export class Container {
  readonly address: string;
  readonly root: string;
  readonly #folder: string;
  readonly #volumes: string;
  readonly #namespace: string;
  readonly #image: ImageProcess;
  #process?: Deno.ChildProcess;
  /** `null` while it runs. */
  exitCode: number | null = null;

  constructor(
    readonly spec: ContainerSpec,
    readonly bundle: string,
    work: string,
    index: number,
  ) {
    this.address = `10.99.0.${index + 10}`;
    this.#namespace = `kq${index}`;
    this.#folder = `${work}/${this.#namespace}`;
    this.#volumes = `${work}/volumes`;
    this.root = `${this.#folder}/root`;
    this.#image =
      JSON.parse(Deno.readTextFileSync(`${bundle}/config.json`)).process;
  }

  /** The bridge's end of the container's link. */
  get device(): string {
    return this.#namespace;
  }

  get log(): string {
    return Deno.readTextFileSync(`${this.#folder}/log`);
  }

  async create(hosts: string): Promise<void> {
    const { root, spec } = this;
    await shell(
      `mkdir -p "$1/upper" "$1/work" "$1/root"; touch "$1/log"
      mount -t overlay overlay -o "lowerdir=$2/rootfs,upperdir=$1/upper,workdir=$1/work" "$1/root"
      for name in null urandom; do touch "$1/root/dev/$name"; mount --bind "/dev/$name" "$1/root/dev/$name"; done
      ln -s /proc/self/fd "$1/root/dev/fd"; ln -s fd/0 "$1/root/dev/stdin"
      ip netns add "$3"
      ip link add name "$3" master ${BRIDGE} up type veth peer name eth0 netns "$3"
      printf 'link set lo up\\nlink set eth0 up\\naddress add %s/24 dev eth0\\nroute add default via ${HOST_ADDRESS}\\n' "$4" | ip -n "$3" -batch -`,
      [this.#folder, this.bundle, this.#namespace, this.address],
    );
    put(`${root}/etc/hosts`, hosts);
    const hasData = spec.mounts.some(({ target }) => target === "/data");
    const mounts = [...hasData ? [] : [{ target: "/data" }], ...spec.mounts];
    // Outer mount points first.
    mounts.sort((a, b) => a.target.length - b.target.length);
    for (const mount of mounts) await this.#mount(mount);
    if (spec.isReadOnly) await run("mount", ["-o", "remount,bind,ro", root]);
  }

  start(): void {
    const { entrypoint, command, names } = this.spec;
    const [ownEntrypoint, ...ownCommand] = this.#image.args;
    const words = entrypoint?.length
      ? [...entrypoint, ...command ?? []]
      : [ownEntrypoint, ...command ?? ownCommand];
    // The program `hostname` rejects underscores, which the name of a container may have.
    const script =
      'echo "$1" >/proc/sys/kernel/hostname; mount -t proc -o ro proc "$2/proc"; log=$3; shift 3; exec "$@" >"$log" 2>&1';
    Deno.writeTextFileSync(`${this.#folder}/log`, "");
    this.exitCode = null;
    this.#process = new Deno.Command("nsenter", {
      args: [
        `--net=/run/netns/${this.#namespace}`,
        ...[
          "unshare",
          "--mount",
          "--uts",
          "--pid",
          "--kill-child",
          "sh",
          "-ec",
          script,
          "sh",
        ],
        ...[
          names[0].slice(0, 63),
          this.root,
          `${this.#folder}/log`,
          ...this.#asUser(words),
        ],
      ],
      stdin: "null",
      stderr: "piped",
    }).spawn();
    // Errors of the setup, and unshare's complaint after a SIGKILL.
    this.#process.stderr.pipeTo(
      Deno.openSync(`${this.#folder}/log`, { append: true }).writable,
    );
    this.#process.unref();
    this.#process.status.then(({ code }) => this.exitCode = code);
  }

  /** The command line that runs `words` in the running container. */
  inside(words: readonly string[]): string[] {
    return [
      ...["nsenter", "--mount", "--uts", "--net", "--pid"],
      ...["--target", this.#firstPid(), ...this.#asUser(words)],
    ];
  }

  /** Like `docker exec`. @throws With the output, if the command fails. */
  async exec(...words: string[]): Promise<string> {
    const { success, stdout, stderr } = await new Deno.Command("timeout", {
      args: [`${TIMEOUT_MS / 1000}`, ...this.inside(words)],
    }).output();
    const [output, errors] = [stdout, stderr].map((bytes) =>
      new TextDecoder().decode(bytes).trim()
    );
    if (success) return output;
    throw new Error(
      `${words.join(" ")} failed in ${this.spec.names[0]}: ${errors} ${output}`,
    );
  }

  /** Sends SIGTERM. @returns The exit code. */
  async stop(): Promise<number> {
    this.signal("SIGTERM");
    return await this.exited();
  }

  /** @returns False if the container's first process does not run yet, or has exited. */
  signal(signal: Deno.Signal): boolean {
    try {
      const pid = Number(this.#firstPid());
      if (pid > 0) Deno.kill(pid, signal);
      return pid > 0;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return false;
      throw error;
    }
  }

  /** Deletes a container that has exited, and frees its address. */
  async remove(): Promise<void> {
    await shell(
      'ip link delete "$2"; ip netns delete "$2"; umount --lazy "$1/root"; rm -rf --one-file-system "$1"',
      [this.#folder, this.#namespace],
    );
  }

  async exited(): Promise<number> {
    await this.until("it exits", () => this.exitCode !== null);
    return this.exitCode!;
  }

  /** Retries until the check is truthy. @throws If the container exits first, or after two minutes. */
  async until(what: string, check: () => unknown): Promise<void> {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    let reason = "";
    for (;;) {
      const hasExited = this.exitCode !== null;
      try {
        if (await check()) return;
      } catch (error) {
        reason = (error as Error).message;
      }
      if (hasExited || performance.now() > deadlineMs) {
        throw new Error(
          `${this.spec.names[0]}: waited until ${what}. ${reason}\n${
            this.log.slice(-1500)
          }`,
        );
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  async #mount({ source, volume, target }: Mount): Promise<void> {
    const path = pathInRoot(this.root, target);
    if (source !== undefined && Deno.statSync(source).isFile) {
      Deno.mkdirSync(dirname(path), { recursive: true });
      Deno.openSync(path, { create: true, append: true }).close();
    } else Deno.mkdirSync(path, { recursive: true });
    if (volume !== undefined) {
      source = `${this.#volumes}/${volume}`;
      await shell('mkdir -p "$1"; [ -e "$2" ] || cp -a "$3" "$2"', [
        this.#volumes,
        source,
        path,
      ]);
    }
    await run("mount", ["--bind", source ?? path, path]);
  }

  #firstPid(): string {
    const { pid } = this.#process!;
    return Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`).trim();
  }

  #asUser(words: readonly string[]): string[] {
    const { env, names } = this.spec;
    const { user } = this.#image;
    const [uid, gid = 0] = this.spec.user?.split(":") ?? [user.uid, user.gid];
    return [
      ...["setpriv", `--bounding-set=${CAPABILITIES}`],
      ...["env", "-i", ...this.#image.env, `HOSTNAME=${names[0]}`],
      ...Object.entries(env).map((pair) => pair.join("=")),
      ...["/usr/bin/unshare", `--root=${this.root}`, `--wd=${this.#image.cwd}`],
      ...[`--setuid=${uid}`, `--setgid=${gid}`, ...words],
    ];
  }
}

/** Call it once per process. */
export async function createBridge(): Promise<void> {
  if (Deno.pid > 2) {
    throw new Error("expected to be process 1 or 2 of new namespaces");
  }
  await shell(
    `mkdir -p /run/netns; mount -t tmpfs tmpfs /run/netns
    ip link set lo up
    ip link add name ${BRIDGE} address ${BRIDGE_MAC} up type bridge
    ip address add ${HOST_ADDRESS}/24 dev ${BRIDGE}`,
    [],
  );
}

/**
 * Creates the network and the containers, without starting them. Call it once per process.
 *
 * @param bundle The image, as `umoci unpack` leaves it.
 * @param otherHosts More lines for each container's /etc/hosts.
 */
export async function createContainers(
  bundle: string,
  work: string,
  specs: readonly ContainerSpec[],
  otherHosts = "",
): Promise<Container[]> {
  await createBridge();
  const containers = specs.map((spec, index) =>
    new Container(spec, spec.bundle ?? bundle, work, index)
  );
  const hosts = "127.0.0.1 localhost\n" + otherHosts +
    containers.map(({ address, spec }) =>
      `${address} ${spec.names.join(" ")}\n`
    ).join("");
  for (const container of containers) await container.create(hosts);
  return containers;
}

/** Follows symbolic links as a process in `root` would, so that the result is inside it. */
export function pathInRoot(root: string, path: string): string {
  const rest = path.split("/");
  let done = "/";
  let linkCount = 0;
  while (rest.length > 0) {
    const next = join(done, rest.shift()!);
    if (!lstatSync(root + next, { throwIfNoEntry: false })?.isSymbolicLink()) {
      done = next;
      continue;
    }
    if (++linkCount > LINKS_MAX) throw new Error(`${path}: too many links`);
    const target = Deno.readLinkSync(root + next);
    if (target.startsWith("/")) done = "/";
    rest.unshift(...target.split("/"));
  }
  return root + done;
}

/** Runs a script with `sh -e`. */
export function shell(
  script: string,
  args: readonly string[] = [],
): Promise<string> {
  return run("sh", ["-ec", script, "sh", ...args]);
}
