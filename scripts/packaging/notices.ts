// The copyright notices and licenses of the code in a package.

const OWN =
  `Licensed under the Apache License, Version 2.0; on Debian its text is in
/usr/share/common-licenses/Apache-2.0.

/usr/lib/kq/deno is Deno ${Deno.version.deno}, unchanged: copyright the Deno authors, under
the MIT license (https://github.com/denoland/deno/blob/main/LICENSE.md).

/usr/lib/kq/kq.js and kq-client.js contain these libraries:
`;

/** @param libraries Folders of the npm packages that were bundled. */
export function copyrightOf(libraries: readonly string[]): string {
  const [notice] = Deno.readTextFileSync("NOTICE").split(/^The files under/m);
  return [notice + OWN, ...libraries.map(termsOf)].join("\n");
}

function termsOf(folder: string): string {
  const read = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);
  const { name, version, license } = JSON.parse(read("package.json"));
  const texts = [...Deno.readDirSync(folder)]
    .filter(({ name, isFile }) => isFile && /^licen[cs]e/i.test(name))
    .map(({ name }) => read(name).replaceAll("\r", ""))
    // Debian ships that license text once for all packages.
    .filter((text) => !/^\s*Apache License\s+Version 2\.0/.test(text));
  return [`== ${name} ${version}: ${license}\n`, ...texts].join("\n");
}
