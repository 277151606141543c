// The paths and programs that users of other Kafka images rely on: in commands, health
// checks, volumes and Testcontainers' start scripts.

import { dirname } from "node:path/posix";
import { run } from "./bundle.ts";
import { ownText, put, SCRIPT_LINKS, SCRIPTS_FOLDER } from "./tree.ts";

/** Where the image has the files of ./image. */
export const IMAGE_SCRIPTS = "/usr/lib/kq/image";

const START = `${IMAGE_SCRIPTS}/start`;
const ENTRYPOINT = `${IMAGE_SCRIPTS}/entrypoint`;

/** Each link with its target. */
const LINKS = {
  "/__cacert_entrypoint.sh": ENTRYPOINT,
  "/usr/bin/cub": `${IMAGE_SCRIPTS}/cub`,
  "/usr/bin/start-kafka.sh": START,
  "/etc/kafka/docker/run": START,
  "/etc/kafka/docker/launch": START,
  "/opt/kafka/bin": SCRIPTS_FOLDER,
  "/opt/bitnami/kafka/bin": SCRIPTS_FOLDER,
  "/opt/bitnami/scripts/kafka/entrypoint.sh": ENTRYPOINT,
  "/opt/bitnami/scripts/kafka/run.sh": START,
  "/entrypoint.sh": ENTRYPOINT,
  "/run.sh": START,
  "/kafka/bin": SCRIPTS_FOLDER,
  "/docker-entrypoint.sh": ENTRYPOINT,
};

/** A new volume takes its owner from the folder that it is mounted on. */
const FOLDERS = [
  "/bitnami/kafka/data",
  "/etc/kafka/secrets",
  "/home/appuser",
  "/kafka/data",
  "/mnt/shared/config",
  "/opt/bitnami/kafka/config",
  "/opt/kafka/config",
  "/var/lib/kafka/data",
  "/var/lib/zookeeper",
];

const CONFLUENT = "/etc/confluent/docker";
const PROPERTIES = "/etc/kafka/kafka.properties";

/** Tells kq that the container was set up for Confluent's image, not for wurstmeister's. */
const MARK_CONFLUENT = "export KQ_CONFLUENT_START=1";

/** Start commands edit these files and append to them, so each step is a file of its own. */
const CONFLUENT_STEPS = {
  "bash-config": "set -e",
  "configure":
    `${MARK_CONFLUENT}\n(umask 077 && ${START} --print-config >${PROPERTIES})`,
  "ensure": ":",
  "launch": `${MARK_CONFLUENT}\nexec ${START} ${PROPERTIES}`,
  "run": `for variable; do export "$variable"; done\n${CONFLUENT}/configure\n` +
    `${CONFLUENT}/ensure\nexec ${CONFLUENT}/launch`,
};

/** @returns The top folders and files, relative to `root`, that the image's user owns. */
export function putConventions(root: string): string[] {
  const link = (path: string, target: string) => {
    Deno.mkdirSync(dirname(root + path), { recursive: true });
    Deno.symlinkSync(target, root + path);
  };
  for (const name of ["entrypoint", "start", "cub"]) {
    put(`${root}${IMAGE_SCRIPTS}/${name}`, ownText(`image/${name}`), 0o755);
  }
  for (const [path, target] of Object.entries(LINKS)) link(path, target);
  // Confluent's names have no .sh.
  for (const name of SCRIPT_LINKS.filter((each) => !each.endsWith(".sh"))) {
    link(`/usr/bin/${name}`, "kq");
  }
  for (const path of FOLDERS) Deno.mkdirSync(root + path, { recursive: true });
  for (const [name, text] of Object.entries(CONFLUENT_STEPS)) {
    put(`${root}${CONFLUENT}/${name}`, `#!/bin/bash -e\n${text}\n`, 0o755);
  }
  // Kafka's quick start formats and starts with these; the second is its path before 4.0.
  for (const name of ["server.properties", "kraft/server.properties"]) {
    put(`${root}/opt/kafka/config/${name}`, ownText("image/server.properties"));
  }
  return [
    ...[
      "bitnami",
      "home/appuser",
      "kafka",
      "mnt/shared",
      "opt/bitnami",
      "opt/kafka",
    ],
    ...["etc/confluent", "etc/kafka", "var/lib/kafka", "var/lib/zookeeper"],
    ...Object.keys(LINKS).filter((path) => dirname(path) === "/")
      .map((path) => path.slice(1)),
  ];
}

/** Links the programs of BusyBox that no package has provided. */
export async function putTools(root: string): Promise<void> {
  const folder = `${root}/usr/bin`;
  // As in Confluent's image. Health checks use /dev/tcp, and other shells drop variables with a dash in their name.
  Deno.symlinkSync("bash", `${folder}/sh`);
  Deno.symlinkSync("nc.openbsd", `${folder}/nc`);
  const present = new Set(
    [...Deno.readDirSync(folder)].map(({ name }) => name),
  );
  for (const name of (await run(`${folder}/busybox`, ["--list"])).split("\n")) {
    if (name !== "" && !present.has(name)) {
      Deno.symlinkSync("busybox", `${folder}/${name}`);
    }
  }
}
