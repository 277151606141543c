// Compares release numbers of Apache Kafka.

/** Whether one release is older than another; kq supports everything that any release does. */
export function isOlder(release: string, than: string): boolean {
  if (release === "kq") return false;
  if (than === "kq") return true;
  const [a, b] = [release, than].map((text) => text.split(".").map(Number));
  for (let i = 0; i < b.length; i++) {
    const difference = (a[i] ?? 0) - b[i];
    if (difference !== 0) return difference < 0;
  }
  return false;
}
