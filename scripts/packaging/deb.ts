// The package for Debian and its derivatives: kq, systemd units, man pages and
// completion.

import { gzipSync } from "node:zlib";
import { commands } from "../../commands/mod.ts";
import { VERSION } from "../../core/platform/base/version.ts";
import { SCRIPTS } from "../../core/tools/cli/args/completion_shells.ts";
import { filesOf } from "../harness/files.ts";
import { run } from "./bundle.ts";
import { manPages } from "./man_pages.ts";
import { debianVersion } from "./names.ts";
import {
  ARCHITECTURE,
  ownText,
  put,
  putProgram,
  sourceDate,
  SUMMARY,
} from "./tree.ts";

const MAINTAINER = `${Deno.env.get("DEBFULLNAME") ?? "The kq authors"} <${
  Deno.env.get("DEBEMAIL") ?? "maintainers@kq.invalid"
}>`;

const SERVICES = [
  { unit: "kq", server: "broker", file: "server.properties" },
  { unit: "kq-coordinator", server: "coordinator", file: "zoo.cfg" },
];

/** @returns The name of the file in `work`. */
export async function makeDeb(work: string): Promise<string> {
  const root = `${work}/root`;
  const date = await sourceDate();
  await putProgram(root, "deb");
  putServices(root);
  await putShared(`${root}/usr/share`, date);
  await putControl(root);
  // Without a tilde, which GitHub would replace in the name of a release's file.
  const name = `kq_${VERSION}_${ARCHITECTURE}.deb`;
  const flags = ["--root-owner-group", "-Zxz", "-z1", "--build"];
  await run("dpkg-deb", [...flags, root, `${work}/${name}`], {
    env: { SOURCE_DATE_EPOCH: String(date.getTime() / 1000) },
  });
  return name;
}

function putServices(root: string): void {
  for (
    const name of ["kq-backup.service", "kq-backup.timer", "kq-capture.service"]
  ) {
    put(
      `${root}/lib/systemd/system/${name}`,
      Deno.readFileSync(`deploy/systemd/${name}`),
    );
  }
  for (const { unit, server, file } of SERVICES) {
    put(`${root}/etc/kq/${file}`, ownText(`debian/${file}`));
    const before = server === "broker" ? " kq-coordinator.service" : "";
    put(
      `${root}/lib/systemd/system/${unit}.service`,
      ownText("debian/unit.service").replaceAll("@UNIT@", unit)
        .replaceAll("@SERVER@", server).replace("@FILE@", file)
        .replace("@AFTER@", before),
    );
  }
}

async function putShared(share: string, date: Date): Promise<void> {
  const putPacked = (path: string, text: string) =>
    put(`${share}/${path}.gz`, gzipSync(text, { level: 9 }));
  for (const [name, text] of await manPages(commands, date)) {
    putPacked(`man/man1/${name}`, text);
  }
  for (const name of ["alerts.yaml", "dashboard.json"]) {
    put(
      `${share}/kq/monitoring/${name}`,
      Deno.readFileSync(`deploy/monitoring/${name}`),
    );
  }
  put(`${share}/doc/kq/CHANGELOG.md`, Deno.readFileSync("CHANGELOG.md"));
  for (const path of filesOf("docs")) {
    put(path.replace("docs", `${share}/doc/kq`), Deno.readFileSync(path));
  }
  putPacked(
    "doc/kq/changelog",
    `kq (${debianVersion(VERSION)}) unstable; urgency=medium\n\n` +
      "  * The changes are listed in CHANGELOG.md.\n\n" +
      ` -- ${MAINTAINER}  ${date.toUTCString().replace("GMT", "+0000")}\n`,
  );
  put(`${share}/bash-completion/completions/kq`, SCRIPTS.bash);
  put(`${share}/zsh/vendor-completions/_kq`, SCRIPTS.zsh);
  put(`${share}/fish/vendor_completions.d/kq.fish`, SCRIPTS.fish);
  put(`${share}/lintian/overrides/kq`, ownText("debian/lintian-overrides"));
}

async function putControl(root: string): Promise<void> {
  const inRoot = (script: string) => run("sh", ["-c", script], { cwd: root });
  const sums = await inRoot("find lib usr -type f | sort | xargs md5sum");
  const sizeKib = parseInt(await inRoot("du -sk --apparent-size"));
  put(`${root}/DEBIAN/md5sums`, `${sums}\n`);
  put(
    `${root}/DEBIAN/conffiles`,
    SERVICES.map(({ file }) => `/etc/kq/${file}\n`).join(""),
  );
  for (const name of ["postinst", "prerm", "postrm"]) {
    put(`${root}/DEBIAN/${name}`, ownText(`debian/${name}`), 0o755);
  }
  put(
    `${root}/DEBIAN/control`,
    `Package: kq
Version: ${debianVersion(VERSION)}
Architecture: ${ARCHITECTURE}
Maintainer: ${MAINTAINER}
Installed-Size: ${sizeKib}
Depends: libc6 (>= 2.27), libgcc-s1, passwd
Recommends: libzstd1 (>= 1.5)
Suggests: libgssapi-krb5-2
Section: net
Priority: optional
Description: ${SUMMARY}
 kq speaks the protocols of Apache Kafka, 0.10 and later, and of Apache
 ZooKeeper, on their own file formats and without a JVM. Its command line works
 with any Kafka cluster. No server runs until its unit is enabled.
`,
  );
}
