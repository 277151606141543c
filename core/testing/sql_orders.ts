// The records that SQL is measured with.

const REGIONS = ["eu", "us", "asia"];

/** JSON of 150 bytes. */
export function orderText(offset: number): string {
  const text = JSON.stringify({
    id: 1_000_000 + offset,
    region: REGIONS[offset % 3],
    amount: (offset * 37 % 9000 + 1000) / 100,
    customer: `customer-${String(offset % 5000).padStart(5, "0")}`,
    status: offset % 2 === 0 ? "paid" : "open",
    note: "",
  });
  return `${text.slice(0, -2).padEnd(148, "n")}"}`;
}
