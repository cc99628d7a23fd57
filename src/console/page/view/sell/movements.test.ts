import assert from "node:assert/strict";
import { test } from "node:test";
import { latestChanges, movedUnits } from "./movements.ts";
import { Refused, type Request } from "./office.ts";

test("the latest changes are found with few requests, also after a restore", async () => {
  const resumed = 2e14;
  const run = (length: number, from: number) => Array.from({ length }, (_, i) => from + 3 * i + 1);
  for (const positions of [[], run(7, 0), run(50_000, 0), [...run(500, 0), ...run(4, resumed)]]) {
    const isRestored = positions.some((position) => position > resumed);
    const end = (positions.at(-1) ?? 0) + 9_000;
    let requests = 0;
    const request = (async (_, path) => {
      requests++;
      const after = Number(new URLSearchParams(path.split("?")[1]).get("after"));
      if (isRestored && after > 2_000 && after < resumed) throw new Refused({ message: "", next: "2000" });
      // Pages may be shorter than their limit.
      const data = positions.filter((position) => position > after).slice(0, 60);
      return { data, next: `${data.length < 60 ? end : data.at(-1)}`, position: end };
    }) as Request;
    const found = await latestChanges(request, "a");
    assert.deepEqual(found, positions.toReversed().slice(0, found.length));
    assert.ok(found.length >= Math.min(25, positions.length) && requests < 100, `${requests} requests`);
  }
});

test("a movement sums the lines and locations of one item", () => {
  const stock = [
    { id: 1, quantity: -2, held: 2 },
    { id: 2, quantity: -5 },
    { id: 1, quantity: -1, held: 1, location: "north" },
  ];
  assert.deepEqual([movedUnits({ stock }, 1, "quantity"), movedUnits({ stock }, 1, "held")], ["-3", "+3"]);
});
