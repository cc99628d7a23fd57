import assert from "node:assert/strict";
import { test } from "node:test";
import { at, openShop, tick } from "../../app/fixture.test-support.ts";
import { logIndex } from "../../lib/units.ts";
import { AppliedProgress } from "./applied-progress.ts";
import { Applier, type ApplierOwner } from "./applier.ts";
import { ApplyPacer } from "./apply-pace.ts";

for (const [entryMs, expected] of [
  [0, "111111"],
  [10, "112233"],
  [50, "123456"],
] as const)
  test(`entries that look cheap and take ${entryMs} ms are applied in the event loop's turns ${expected}`, async (t) => {
    const { market } = openShop();
    let [nowMs, turn, turns] = [0, 1, ""];
    t.mock.method(performance, "now", () => nowMs);
    const entries = [1, 2, 3, 4, 5, 6].map((index) => ({ index, term: 1, payload: [0], token: index }));
    const owner = {
      market,
      log: { committed: () => [entries] },
      store: { flushed: 0, append: () => (nowMs += entryMs), waitForCapacity: () => undefined },
      applied: new AppliedProgress(logIndex(0), market.position),
      pace: new ApplyPacer(() => true),
      take: () => ({ at, commands: [tick] }),
      onEntry() {
        turns += turn;
        setImmediate((next) => (turn = next), turn + 1);
      },
      onBatch: () => undefined,
    };
    await new Applier(owner as unknown as ApplierOwner).run();
    assert.equal(turns, expected);
  });
