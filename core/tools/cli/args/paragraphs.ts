// Wraps the paragraphs of a help text.

const WIDTH = 80;

/** Removes the source's indentation, and wraps each paragraph that is not indented further. */
export function wrapParagraphs(text: string): string {
  const indent = /^\n( *)/.exec(text)?.[1] ?? "";
  return text.replaceAll(`\n${indent}`, "\n").trim().split("\n\n")
    .map((paragraph) =>
      paragraph.startsWith(" ")
        ? paragraph
        : wrapLines(paragraph, WIDTH).join("\n")
    )
    .join("\n\n");
}

/** Breaks a text between its words. */
export function wrapLines(paragraph: string, width: number): string[] {
  const [first, ...words] = paragraph.split(/\s+/);
  const lines = [first];
  for (const word of words) {
    if (lines.at(-1)!.length + 1 + word.length > width) lines.push(word);
    else lines[lines.length - 1] += ` ${word}`;
  }
  return lines;
}
