// Rewrites the command lines of ZooKeeper's scripts for kq's argument parser.

const TLS_FLAG = "-zk-tls-config-file";
const TAKES_VALUE =
  /^--?(server|timeout|client-configuration|zk-tls-config-file)$/;

/**
 * @param path The script as it was called.
 * @returns `null` for another script.
 */
export function zookeeperScriptArgs(
  name: string,
  path: string,
  words: readonly string[],
): string[] | null {
  switch (name) {
    case "zkServer.sh":
      return [
        `--link=${path}`,
        ...words.map((word) => word.replace(/^-(?=config|help)/, "--")),
      ];
    case "zkCli.sh":
      return shellArgs(words, 0);
    case "zookeeper-shell.sh":
      return shellArgs(words, 1);
    default:
      return null;
  }
}

/** Puts `--` before the shell's command, whose options and data are not the script's flags. */
function shellArgs(
  words: readonly string[],
  ownArgumentCount: number,
): string[] {
  const rest = [...words];
  // Kafka accepts this flag after the command too.
  if (rest.includes(TLS_FLAG)) {
    rest.unshift(...rest.splice(rest.indexOf(TLS_FLAG), 2));
  }
  const own: string[] = [];
  let missingCount = ownArgumentCount;
  while (rest.length > 0 && (rest[0].startsWith("-") || missingCount-- > 0)) {
    const [word, ...value] = rest.splice(0, TAKES_VALUE.test(rest[0]) ? 2 : 1);
    own.push(word.replace(/^-(?=\w\w)/, "--"), ...value);
  }
  return rest.length === 0 ? own : [...own, "--", ...rest];
}
