// What launch.sh passes to Deno, for the packages that start it without a shell.

const SCRIPT = Deno.readTextFileSync(new URL("launch.sh", import.meta.url))
  .replaceAll("\\\n", "");

function wordsOf(pattern: RegExp): string[] {
  return [...SCRIPT.matchAll(pattern)].flatMap(([, words]) =>
    words.split(/ +/)
  );
}

/** The launchers for Windows read these from `launch.json`, beside the program. */
export const LAUNCH_SETTINGS = {
  hidden: wordsOf(/^kq_hide (.*)/gm),
  /** `kq streams run` keeps these. */
  applicationVariables: wordsOf(/ kq_hide (.*)/g),
  v8Flags: wordsOf(/export DENO_V8_FLAGS="([^$"]+)/g)[0],
  denoArguments: wordsOf(/^exec "\$kq_deno" ([^"]+) "/gm),
} as const;
