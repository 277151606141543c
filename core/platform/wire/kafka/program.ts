// JavaScript code generated for one message on first use. The engine learns object
// shapes per location in the source: code shared by all messages must look up each
// field dynamically, while code for one message need not.
//
// Only schemas go into the generated code, with their names and paths as quoted
// strings.

/** Functions that call each other, and what they use from outside. */
export class Program {
  readonly #outside: unknown[] = [];
  readonly #functions: string[] = [];

  /** @returns The value's name in the generated code. */
  use(value: unknown): string {
    if (!this.#outside.includes(value)) this.#outside.push(value);
    return `v${this.#outside.indexOf(value)}`;
  }

  /** @returns The new function's name in the generated code. */
  define(parameters: string, statements: readonly string[]): string {
    const name = `f${this.#functions.length}`;
    this.#functions.push(
      `function ${name}(${parameters}) {\n${statements.join("\n")}\n}`,
    );
    return name;
  }

  /** Compiles the function with a name that `define` returned. */
  compile<F>(name: string): F {
    return new Function(
      ...this.#outside.map((value) => this.use(value)),
      `"use strict";\n${this.#functions.join("\n")}\nreturn ${name};`,
    )(...this.#outside);
  }
}

export const quote: (text: string) => string = JSON.stringify;
