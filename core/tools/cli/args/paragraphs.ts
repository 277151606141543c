// Wraps the paragraphs of a help text.

const WIDTH = 80;

/** Removes the source's indentation, and wraps each paragraph that is not indented further. */
export function wrapParagraphs(text: string): string {
  const indent = /^\n( *)/.exec(text)?.[1] ?? "";
  return text.replaceAll(`\n${indent}`, "\n").trim().split("\n\n")
    .map((paragraph) => paragraph.startsWith(" ") ? paragraph : wrap(paragraph))
    .join("\n\n");
}

function wrap(paragraph: string): string {
  const [first, ...words] = paragraph.split(/\s+/);
  const lines = [first];
  for (const word of words) {
    if (lines.at(-1)!.length + 1 + word.length > WIDTH) lines.push(word);
    else lines[lines.length - 1] += ` ${word}`;
  }
  return lines.join("\n");
}
