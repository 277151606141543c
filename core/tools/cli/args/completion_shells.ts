// The completion scripts of the shells. Each passes the line to kq and treats the
// result as words, never as code: any client can name a group `$(…)`.

import type { Candidate } from "./completion.ts";

export const SHELLS = ["bash", "zsh", "fish"] as const;
type Shell = typeof SHELLS[number];

export const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: `# bash completion of kq: eval "$(kq completion bash)"
_kq() {
  local word
  COMPREPLY=()
  while IFS= read -r word; do COMPREPLY+=("$word"); done < <(
    "\${1/#\\~/$HOME}" completion bash --line="\${COMP_LINE:0:COMP_POINT}" --word="$2" 2>/dev/null
  )
  if [[ \${COMPREPLY[0]-} == *= ]]; then compopt -o nospace 2>/dev/null; fi
}
complete -o default -F _kq kq
`,
  zsh: `#compdef kq
# zsh completion of kq: source <(kq completion zsh)
_kq() {
  local line="\${(j: :)words[1,CURRENT-1]} $QIPREFIX$PREFIX"
  local -a found
  found=(\${(f)"$(\${~words[1]} completion zsh --line="$line" 2>/dev/null)"})
  if [[ $found[1] == *= ]]; then _describe kq found -S ''; else _describe kq found || _files; fi
}
if [ "$funcstack[1]" = _kq ]; then _kq; else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i; }
  compdef _kq kq
fi
`,
  fish: `# fish completion of kq: kq completion fish | source
function __kq_complete
    set -l program (commandline -opc)[1]
    set -l line (commandline -cp)
    $program completion fish --line="$line" 2>/dev/null | string match '?*'
    or __fish_complete_path (commandline -ct)
end
complete -c kq -f -a '(__kq_complete)'
`,
};

/** Splits a possibly incomplete line into words, and returns the quote left open at its end. */
export function splitLine(line: string): { words: string[]; quote: string } {
  const words = [""];
  let quote = "";
  let isBetween = true;
  for (let i = 0; i < line.length; i++) {
    const character = line[i];
    const wasBetween = isBetween;
    isBetween = quote === "" && /\s/.test(character);
    if (isBetween) {
      if (!wasBetween) words.push("");
    } else if (character === quote) quote = "";
    else if (quote === "" && /['"]/.test(character)) quote = character;
    else {
      const isEscape = character === "\\" && quote !== "'";
      words[words.length - 1] += isEscape ? line[++i] ?? "" : character;
    }
  }
  return { words, quote };
}

/**
 * Formats a candidate for a shell's completion script.
 *
 * @param kept The line up to where bash starts replacing, which may also be after `:` or
 * `=`.
 */
export function candidateLine(
  shell: Shell,
  { word, doc }: Candidate,
  kept: string,
): string {
  if (shell === "fish") return `${word}\t${doc}`;
  if (shell === "zsh") {
    return word.replaceAll(/[\\:]/g, "\\$&") + (doc === "" ? "" : `:${doc}`);
  }
  // Bash inserts it into the line verbatim.
  const { words, quote } = splitLine(kept);
  const rest = word.slice(words.at(-1)!.length);
  if (quote === "'") return rest.replaceAll("'", "'\\''");
  // The script adds no space after a final =.
  return quote === ""
    ? rest.replaceAll(/(?!=$)[^\p{L}\p{N}_.,/+-]/gu, "\\$&")
    : rest.replaceAll(/["$`\\]/g, "\\$&").replaceAll("!", '"\\!"');
}
