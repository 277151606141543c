// Runs a shell command on a pseudo-terminal, with `script` from util-linux.

export const HAS_PSEUDO_TERMINAL: boolean = Deno.build.os === "linux";

/**
 * The terminal stays open, and gets no input after `typed`.
 *
 * @returns The exit code, and what the terminal showed.
 */
export async function runOnTerminal(
  command: string,
  options: Pick<Deno.CommandOptions, "cwd" | "env" | "clearEnv">,
  typed = "",
): Promise<{ code: number; screen: string }> {
  const child = new Deno.Command("script", {
    ...options,
    args: ["--quiet", "--return", "--command", command, "/dev/null"],
    env: { ...options.env, SHELL: "/bin/bash" },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const keyboard = child.stdin.getWriter();
  if (typed !== "") await keyboard.write(new TextEncoder().encode(typed));
  const { code, stdout } = await child.output();
  await keyboard.close();
  return { code, screen: new TextDecoder().decode(stdout) };
}
