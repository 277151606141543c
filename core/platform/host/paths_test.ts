import { equal } from "node:assert/strict";
import { posix, win32 } from "node:path";
import { asSystem } from "../../testing/as_system.ts";
import * as paths from "./paths.ts";

const PATHS = [
  ...["a", "a/b", "/", "/a", "/a/b c", "../a/./b/../c", "a\\b", "\\a"],
  ...["C:\\", "C:\\a", "c:/a b/c", "C:\\a/b", "\\\\server\\share\\a\\b"],
];

for (const [os, node] of [["linux", posix], ["windows", win32]] as const) {
  Deno.test(`paths are split as node:path does on ${os}`, () =>
    asSystem(os, () => {
      for (const path of PATHS) {
        equal(paths.isAbsolutePath(path), node.isAbsolute(path), path);
        equal(paths.folderOf(path), node.dirname(path));
        equal(paths.fileNameOf(path), node.basename(path));
        equal(paths.normalPath(path), paths.withSlashes(node.normalize(path)));
      }
    }));
}

Deno.test("a drive letter is a root only on Windows", () => {
  asSystem("linux", () => {
    equal(paths.resolvePath("/", "C:\\a"), "/C:\\a");
    equal(paths.fromUrlPath("/C:/a"), "/C:/a");
    equal(paths.fileUrlOf("/a b/#.js"), "file:///a%20b/%23.js");
  });
  asSystem("windows", () => {
    equal(paths.resolvePath("D:\\work", "C:\\a"), "C:/a");
    equal(paths.resolveFolder("D:\\", ".\\my data\\"), "D:/my data");
    equal(paths.withoutTrailingSlash("C:\\"), "C:\\");
    equal(paths.besideFile("conf\\a.yaml", "secret"), "conf\\secret");
    equal(paths.fromUrlPath("/C:/a"), "C:/a");
    equal(paths.fileUrlOf("C:\\a b\\#.js"), "file:///C:/a%20b/%23.js");
    equal(paths.fileUrlOf("\\\\server\\share\\a"), "file://server/share/a");
  });
});
