// Removes the head of an array that is used as a queue.

/** `splice` moves all remaining items, even to remove one. V8's `shift` does not. */
export function dropFirst(items: unknown[], count: number): void {
  if (count === 1) items.shift();
  else if (count > 0) items.splice(0, count);
}
