import assert from "node:assert/strict";
import { test } from "node:test";
import { movedUnitsText, readLatestItemChanges } from "./item-history.ts";
import type { SendRequest } from "./office.ts";

test("the back office reads an item's 50 latest changes backward, also across short and empty pages", async () => {
  for (const count of [0, 7, 50, 51, 5_000]) {
    const positions = Array.from({ length: count }, (_, i) => count - i);
    let requests = 0;
    const request = (async (_, path) => {
      const query = new URLSearchParams(path.split("?")[1]);
      if (++requests === 1) return { data: [], next: "9000" };
      const older = positions.filter((position) => position < Number(query.get("before")));
      const page = older.slice(0, Math.min(20, Number(query.get("limit"))));
      return { data: page.map((position) => ({ position })), next: `${page.at(-1) ?? 0}` };
    }) as SendRequest;
    const { changes, isAll } = await readLatestItemChanges(request, "a", "include");
    assert.deepEqual(
      changes.map(({ position }) => position),
      positions.slice(0, 50),
    );
    assert.equal(isAll, count <= 50);
    assert.ok(requests <= 5, `${requests} requests`);
  }
});

test("an item's history shows each stock change as one total over all order lines and locations", () => {
  const stock = [
    { id: 1, quantity: -2, held: 2 },
    { id: 2, quantity: -5 },
    { id: 1, quantity: -1, held: 1, location: "north" },
  ];
  assert.deepEqual(
    [movedUnitsText({ stock }, 1, "quantity"), movedUnitsText({ stock }, 1, "held")],
    ["-3", "+3"],
  );
});
