// Paths of files. kq joins names with `/`, which every system accepts. On Windows, a user's
// path may also have backslashes, and start with a drive or a network share.
//
// node:path is not used, because loading it slows the start of every command.

import { isWindows } from "./deno/system.ts";

/** The same path with `/` as its only separator. Outside Windows, a backslash is part of a name. */
export function withSlashes(path: string): string {
  return isWindows() ? path.replaceAll("\\", "/") : path;
}

/** `/`, `C:/` or `//server/share/`; empty for a relative path. */
function rootOf(path: string): string {
  if (!isWindows()) return path.startsWith("/") ? "/" : "";
  return /^(\/\/[^/]+\/[^/]+\/?|[a-z]:\/?|\/)?/i.exec(withSlashes(path))![0];
}

/** Whether a path starts at a root, so that no folder can be put before it. */
export function isAbsolutePath(path: string): boolean {
  return rootOf(path) !== "";
}

/** Resolves a path against a folder. It keeps `..`, whose meaning depends on links. */
export function resolvePath(folder: string, path: string): string {
  return withSlashes(
    isAbsolutePath(path)
      ? path
      : `${withSlashes(folder).replace(/\/$/, "")}/${path}`,
  );
}

/** As `resolvePath`, without a leading `./` and a trailing `/`. */
export function resolveFolder(folder: string, path: string): string {
  return withoutTrailingSlash(
    resolvePath(folder, withSlashes(path).replace(/^(\.\/+)+/, "")),
  );
}

/** The folder that a path is in, spelled as in the path. A root is its own folder. */
export function folderOf(path: string): string {
  const slash = withSlashes(path).lastIndexOf("/");
  return path.slice(0, Math.max(slash, rootOf(path).length)) || ".";
}

/** The last name of a path. */
export function fileNameOf(path: string): string {
  return path.slice(withSlashes(path).lastIndexOf("/") + 1);
}

/** Resolves a path against the folder of a file. */
export function besideFile(file: string, path: string): string {
  if (isAbsolutePath(path)) return path;
  return file.slice(0, file.length - fileNameOf(file).length) + path;
}

/** Removes the separators at the end, except that of a root. */
export function withoutTrailingSlash(path: string): string {
  const { length } = withSlashes(path).replace(/\/+$/, "");
  return path.slice(0, Math.max(length, rootOf(path).length));
}

/** Enough to see that `./a/` and `a` are one directory; links are not followed. */
export function normalPath(path: string): string {
  const root = rootOf(path);
  const parts: string[] = [];
  for (const part of withSlashes(path).slice(root.length).split("/")) {
    if (part === "" || part === ".") continue;
    if (part === ".." && parts.length > 0 && parts.at(-1) !== "..") parts.pop();
    else parts.push(part);
  }
  return root + parts.join("/");
}

/** Whether a path is a folder's own, or below it. Both must be spelled alike. */
export function isWithin(path: string, folder: string): boolean {
  return path.startsWith(folder) &&
    (path.length === folder.length || path[folder.length] === "/");
}

/** The folders in a variable such as PATH. */
export function splitSearchPath(list: string): string[] {
  return list.split(isWindows() ? ";" : ":");
}

/** The `file:` URL of an absolute path. */
export function fileUrlOf(path: string): string {
  const root = rootOf(path);
  const names = withSlashes(path).slice(root.length).split("/");
  const start = root.startsWith("//") ? "" : root === "/" ? "//" : "///";
  return `file:${start}${root}${names.map(encodeURIComponent).join("/")}`;
}

/** The file that the decoded path of a `file:` URL names: `/C:/data` is `C:/data` on Windows. */
export function fromUrlPath(path: string): string {
  return isWindows() ? path.replace(/^\/(?=[a-z]:)/i, "") : path;
}
