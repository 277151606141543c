// The package for Python: kq.js, the `kq` command and pytest fixtures. Deno comes from its own
// wheel.
//
// Source: the Python Packaging User Guide, "Binary distribution format".

import { createHash } from "node:crypto";
import { VERSION } from "../../core/platform/base/version.ts";
import { filesOf } from "../harness/files.ts";
import { bundleProgram, run } from "./bundle.ts";
import { PYPI_NAME, pythonVersion, REPOSITORY_URL } from "./names.ts";
import { NOTICES_FILE } from "./notices.ts";
import { ownText, put, sourceDate, SUMMARY } from "./tree.ts";
import { LAUNCH_SETTINGS } from "./launch_settings.ts";

const MODULE = "kq_kafka";
const STEM = `${PYPI_NAME.toLowerCase().replace(/[-_.]+/g, "_")}-${
  pythonVersion(VERSION)
}`;
const INFO = `${STEM}.dist-info`;
const TAG = "py3-none-any";
const PYTHON = Deno.build.os === "windows" ? "python" : "python3";

const METADATA = `Metadata-Version: 2.4
Name: ${PYPI_NAME}
Version: ${pythonVersion(VERSION)}
Summary: A ${SUMMARY}, with pytest fixtures
License-Expression: Apache-2.0
License-File: LICENSE
License-File: ${NOTICES_FILE}
Classifier: Framework :: Pytest
Classifier: Operating System :: Microsoft :: Windows
Classifier: Operating System :: POSIX
Requires-Python: >=3.15
Requires-Dist: deno==${Deno.version.deno}
${REPOSITORY_URL && `Project-URL: Source, ${REPOSITORY_URL}\n`}\
Description-Content-Type: text/markdown

kq is a ${SUMMARY}. This package installs the command \`kq\`, and needs no JVM or container.
With pytest, the fixture \`kq_broker\` gives each test a new broker:

\`\`\`python
from confluent_kafka import Producer

def test_an_order_is_sent(kq_broker):
    producer = Producer(kq_broker.config)
    producer.produce("orders", b"two apples")
    assert producer.flush(30) == 0
\`\`\`

Run \`kq help\` for the commands.
`;

/** `uvx PACKAGE` runs the command that has the package's name. */
const ENTRY_POINTS = `[console_scripts]
kq = ${MODULE}.command:main
${PYPI_NAME} = ${MODULE}.command:main_as_kq

[pytest11]
${MODULE} = ${MODULE}.fixtures
`;

/** @returns The name of the file in `work`. */
export async function makeWheel(work: string): Promise<string> {
  const root = `${work}/root`;
  const [module, info] = [`${root}/${MODULE}`, `${root}/${INFO}`];
  for (
    const name of [
      "__init__.py",
      "broker.py",
      "command.py",
      "faults.py",
      "fixtures.py",
      "windows.py",
    ]
  ) {
    put(`${module}/${name}`, ownText(`python/${name}`));
  }
  put(`${module}/py.typed`, "");
  put(`${module}/launch.sh`, ownText("launch.sh"));
  put(`${module}/launch.json`, JSON.stringify(LAUNCH_SETTINGS));
  const notices = await bundleProgram("wheel", `${module}/kq.js`);
  put(`${info}/licenses/${NOTICES_FILE}`, notices);
  put(`${info}/licenses/LICENSE`, Deno.readFileSync("LICENSE"));
  put(`${info}/METADATA`, METADATA);
  put(`${info}/entry_points.txt`, ENTRY_POINTS);
  put(
    `${info}/WHEEL`,
    `Wheel-Version: 1.0\nGenerator: kq\nRoot-Is-Purelib: true\nTag: ${TAG}\n`,
  );
  put(`${info}/RECORD`, recordOf(root));

  const date = await sourceDate();
  for (const path of [...filesOf(root), module, info, `${info}/licenses`]) {
    Deno.utimeSync(path, date, date);
  }
  const name = `${STEM}-${TAG}.whl`;
  await run(PYTHON, ["-m", "zipfile", "-c", `../${name}`, MODULE, INFO], {
    cwd: root,
    env: { TZ: "UTC" },
  });
  return name;
}

/** The list of all files, with their hashes and sizes. */
function recordOf(root: string): string {
  const rows = [...filesOf(root)].map((path) => {
    const bytes = Deno.readFileSync(path);
    const hash = createHash("sha256").update(bytes).digest("base64url");
    return `${path.slice(root.length + 1)},sha256=${hash},${bytes.length}\n`;
  });
  return `${rows.join("")}${INFO}/RECORD,,\n`;
}
