// Reads lines typed at a terminal, with history and completion.

export interface PromptOptions {
  /** The completions for the word that is being typed. */
  readonly words: () => readonly string[];
  /** Earlier lines, oldest first. */
  readonly history: readonly string[];
}

export interface Prompt {
  /** @returns `null` if the user has ended it by Ctrl-D. */
  ask(text: string): Promise<string | null>;
  /** Called for each Ctrl-C, at the prompt and while something runs. */
  onInterrupt: () => void;
  close(): void;
}
