import assert from "node:assert/strict";
import { test } from "node:test";
import { movedUnitsText, readLatestItemChanges } from "./item-history.ts";
import { RequestRefusedError, type SendRequest } from "./office.ts";

test("the back office finds an item's 50 latest changes in fewer than 65 requests, even if they are far back in the change feed", async () => {
  const resumed = 2e14;
  const run = (length: number, from: number) => Array.from({ length }, (_, i) => from + i + 1);
  const cases = [
    [[], 50],
    [run(7, 0), 5e6],
    [run(50_000, 0), 0],
    [run(50_000, 0), 1e6],
    [[...run(500, 0), ...run(4, resumed)], 9_000],
  ] as const;
  for (const [positions, quiet] of cases) {
    const end = (positions.at(-1) ?? 0) + quiet;
    let requests = 0;
    const request = (async (_, path) => {
      requests++;
      const after = Number(new URLSearchParams(path.split("?")[1]).get("after"));
      if (end > resumed && after > 2_000 && after < resumed)
        throw new RequestRefusedError({ message: "", next: "2000" });
      const data = positions.filter((position) => position > after).slice(0, 1_000);
      const next = data[999] ?? end;
      return { data: data.map((position) => ({ position })), next: `${next}`, position: next };
    }) as SendRequest;
    const { changes, isAll } = await readLatestItemChanges(request, "a", end);
    assert.deepEqual(
      changes.map(({ position }) => position),
      positions.toReversed().slice(0, 50),
    );
    assert.equal(isAll, positions.length < 50);
    assert.ok(requests < 65, `${requests} requests`);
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
