// For tests that need the real thing with one fault.

/** An object with some members replaced. */
export function altered<T extends object>(real: T, changes: Partial<T>): T {
  return new Proxy(real, {
    get(target, key) {
      const source = key in changes ? changes : target;
      const member: unknown = Reflect.get(source, key, source);
      return typeof member === "function" ? member.bind(source) : member;
    },
  });
}
