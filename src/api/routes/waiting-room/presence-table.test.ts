import assert from "node:assert/strict";
import { test } from "node:test";
import { rankAt, takeCensus, waitingAhead } from "../../../features/waiting-room/census.ts";
import { seededRandom } from "../../../lib/random.ts";
import { type Presence, PresenceTable } from "./presence-table.ts";

const salt = 0x9e37_79b9;

test("the table agrees with a map while a crowd comes, leaves at once and returns, and so does its census", () => {
  const [table, model, random] = [new PresenceTable(salt), new Map<number, Presence>(), seededRandom(3)];
  const lots = Array.from({ length: 40_000 }, () => Math.floor(random() * 2 ** 32));
  const [missed, threshold] = [2 ** 20, 2 ** 22];
  for (const [nowMs, share] of [0.001, 1, 0, 0.5, 0.1, 0].entries()) {
    for (const lot of lots.filter(() => random() < share)) {
      const presence = { rank: lot >>> 4, dueMs: nowMs, untilMs: nowMs + 1.2 * random() };
      table.set(lot, presence);
      model.set(lot, presence);
    }
    const census = takeCensus(table.sweep(nowMs, missed), threshold);
    for (const [lot, { rank, untilMs }] of model) if (untilMs < nowMs || rank < missed) model.delete(lot);
    assert.ok(lots.every((lot) => table.get(lot)?.untilMs === model.get(lot)?.untilMs));
    const ranks = Array.from(model.values(), ({ rank }) => rank).sort((a, b) => a - b);
    const waiting = ranks.filter((rank) => rank >= threshold);
    assert.deepEqual(census.near, ranks.slice(0, ranks.length - waiting.length + 4_000));
    assert.equal(census.isCut, waiting.length > 4_000);
    const half = waiting.length >> 1;
    const estimates = [
      waitingAhead(census, threshold, waiting[half] ?? 0),
      waiting.indexOf(rankAt(census, threshold, half) ?? -1),
    ];
    for (const estimate of estimates)
      assert.ok(Math.abs(estimate - half) <= 0.15 * half, `${estimate} for ${half}`);
  }
  assert.equal(table.sweep(0, missed).length, model.size);
});

test("a full table takes no further buyer, and still updates those that it has", () => {
  const table = new PresenceTable(salt);
  const presence = { rank: 1, dueMs: 0, untilMs: 0 };
  for (let lot = 0; lot <= 2 ** 20; lot++) table.set(lot, presence);
  table.set(7, { ...presence, rank: 2 });
  assert.deepEqual([table.size, table.get(2 ** 20), table.get(7)?.rank], [2 ** 20, undefined, 2]);
});
