// Apart from `listener_keys.ts`, so that a client does not load the broker's settings.

/** The prefix of one listener's settings. */
export function listenerPrefix(listener: string, mechanism?: string): string {
  const rest = mechanism === undefined ? "" : `${mechanism.toLowerCase()}.`;
  return `listener.name.${listener.toLowerCase()}.${rest}`;
}
