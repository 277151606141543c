// Adapts a compose file that was written for other Kafka images: it selects the Kafka and
// ZooKeeper services, and moves their bind mounts into a scratch folder.

import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path/posix";
import { parse } from "yaml";
import { run } from "../bundle.ts";
import { put } from "../tree.ts";
import { type ComposeService, composeServices } from "./compose.ts";
import type { Mount } from "./engine.ts";

const KAFKA =
  /(^|\/)(apache\/kafka(-native)?|confluentinc\/cp-((enterprise-)?kafka|server)|(bitnami(legacy)?|wurstmeister|debezium)\/kafka)([:@]|$)/;
const RUNS_AS_ROOT = /wurstmeister\/|\/cp-((enterprise-)?kafka|server):[0-5]\./;

export interface ForeignSetup {
  readonly kafka: readonly ComposeService[];
  readonly zookeeper: readonly ComposeService[];
}

interface ForeignFiles {
  readonly paths: readonly string[];
  readonly envFile?: string;
}

/** Whether kq's -root tag replaces this image. */
export function runsAsRoot(image: string): boolean {
  return RUNS_AS_ROOT.test(image);
}

/** @throws If Docker Compose rejects the files, or they have no Kafka service. */
export async function readForeignSetup(
  { paths, envFile }: ForeignFiles,
  work: string,
): Promise<ForeignSetup> {
  const project = Deno.realPathSync(dirname(resolve(paths[0])));
  const files = paths.map((path, index) =>
    readComposeFile(path, `${work}/compose-${index}.json`)
  );
  // The services that are left out may need an env_file that a build creates.
  const readWithEnvFilesOf = (selected: readonly string[]) => {
    const resets = [...new Set(files.flatMap(({ names }) => names))]
      .filter((name) => !selected.includes(name))
      .map((name) => `${JSON.stringify(name)}: { env_file: !reset [] }`);
    put(`${work}/override.yaml`, `services: { ${resets.join(", ")} }`);
    return composeServices([
      ...["--project-directory", project, "--project-name", "kq"],
      ...envFile === undefined ? [] : ["--env-file", envFile],
      ...files.flatMap(({ path }) => ["-f", path]),
      ...["-f", `${work}/override.yaml`],
    ], ["--no-consistency"]);
  };
  const all = await readWithEnvFilesOf([]);
  const isKafka = ({ image }: ComposeService) => KAFKA.test(image);
  const isZookeeper = ({ image, name }: ComposeService) =>
    /zookeeper/.test(image || name);
  if (!all.some(isKafka)) throw new Error("no service has a known Kafka image");
  const names = all.filter((each) => isKafka(each) || isZookeeper(each))
    .map(({ name }) => name);
  const services: ComposeService[] = [];
  for (const service of await readWithEnvFilesOf(names)) {
    if (!names.includes(service.name)) continue;
    const mounts: Mount[] = [];
    for (const { source, ...mount } of service.mounts) {
      mounts.push({
        ...mount,
        source: source && await scratchCopy(source, project, work),
      });
    }
    services.push({ ...service, mounts });
  }
  return {
    kafka: services.filter(isKafka),
    zookeeper: services.filter((each) => !isKafka(each)),
  };
}

/**
 * The names of a file's services, and a path that Docker Compose can read: it no longer
 * supports its first format, which has the services at the top.
 */
function readComposeFile(
  path: string,
  converted: string,
): { path: string; names: string[] } {
  const content = parse(Deno.readTextFileSync(path), {
    maxAliasCount: -1,
    logLevel: "error",
  });
  if ("services" in content || "include" in content) {
    return { path, names: Object.keys(content.services ?? {}) };
  }
  put(converted, JSON.stringify({ services: content }));
  return { path: converted, names: Object.keys(content) };
}

/**
 * A copy of a file or folder of the project. Any other source, such as docker.sock, becomes
 * an empty folder of root's, as Docker creates it for a missing source.
 */
export async function scratchCopy(
  source: string,
  project: string,
  work: string,
): Promise<string> {
  const copy = `${work}/mounts/${encodeURIComponent(source)}`;
  if (existsSync(copy)) return copy;
  Deno.mkdirSync(dirname(copy), { recursive: true });
  const real = existsSync(source) ? Deno.realPathSync(source) : "";
  if (`${real}/`.startsWith(`${project}/`)) await run("cp", ["-a", real, copy]);
  else Deno.mkdirSync(copy, { mode: 0o755 });
  return copy;
}
