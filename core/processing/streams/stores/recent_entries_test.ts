import { ok, strictEqual } from "node:assert/strict";
import { RecentEntries } from "./recent_entries.ts";

Deno.test("most entries are found again, no wrong one, and none that was deleted", () => {
  const recent = new RecentEntries();
  const all = Array.from({ length: 5000 }, (_, i) => ({ id: `word${i}` }));
  all.push({ id: "" }, { id: "long".repeat(100) });
  for (const entry of all) recent.add(entry, all.length);
  ok(all.filter((entry) => recent.get(entry.id) === entry).length > 4800);
  for (const entry of all) {
    strictEqual(recent.get(entry.id) ?? entry, entry);
    recent.delete(entry.id);
    strictEqual(recent.get(entry.id), undefined);
  }
});
