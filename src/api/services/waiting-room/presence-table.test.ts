import assert from "node:assert/strict";
import { test } from "node:test";
import { countWaitingAhead, rankWithBuyersAhead } from "../../../features/waiting-room/census.ts";
import { seededRandom } from "../../../lib/random.ts";
import { type Presence, PresenceTable } from "./presence-table.ts";

const salt = 0x9e37_79b9;

test("`PresenceTable` tracks the same buyers as a plain Map while they join, leave and rejoin a queue", () => {
  const [table, model, random] = [new PresenceTable(salt), new Map<number, Presence>(), seededRandom(3)];
  const lots = Array.from({ length: 40_000 }, () => Math.floor(random() * 2 ** 32));
  const [missed, threshold] = [2 ** 20, 2 ** 22];
  for (const [nowMs, share] of [0.001, 1, 0, 0.5, 0.1, 0].entries()) {
    for (const lot of lots.filter(() => random() < share)) {
      const presence = { rank: lot >>> 4, dueMs: nowMs, untilMs: nowMs + 1.2 * random() };
      table.set(lot, presence);
      model.set(lot, presence);
    }
    const first = table.takeCensus(nowMs, missed, threshold);
    const census = table.takeCensus(nowMs, missed, threshold);
    for (const [lot, { rank, untilMs }] of model) if (untilMs < nowMs || rank < missed) model.delete(lot);
    assert.ok([...model].every(([lot, { untilMs }]) => table.get(lot)?.untilMs === untilMs));
    const ranks = Array.from(model.values(), ({ rank }) => rank).sort((a, b) => a - b);
    const waiting = ranks.filter((rank) => rank >= threshold);
    assert.deepEqual(census.near, ranks.slice(0, ranks.length - waiting.length + 4_000));
    assert.deepEqual(first.near, ranks.slice(0, first.isCut ? first.near.length : undefined));
    assert.equal(census.isCut, waiting.length > 4_000);
    const half = waiting.length >> 1;
    const estimates = [
      countWaitingAhead(census, threshold, waiting[half] ?? 0),
      waiting.indexOf(rankWithBuyersAhead(census, threshold, half) ?? -1),
    ];
    for (const estimate of estimates)
      assert.ok(Math.abs(estimate - half) <= 0.15 * half, `${estimate} for ${half}`);
  }
  for (let i = 0; i < 5; i++) table.takeCensus(5, missed, threshold);
  assert.equal(table.size, model.size);
});

test("when thousands of buyers leave the front of a queue, the first remaining buyer is reported as next in line", () => {
  const table = new PresenceTable(salt);
  for (let rank = 0; rank < 20_000; rank++) table.set(rank, { rank, dueMs: 0, untilMs: rank });
  assert.deepEqual(
    [0, 12_000].map((nowMs) => table.takeCensus(nowMs, 0, 0).near[0]),
    [0, 12_000],
  );
});

test("when the table of present buyers is full, it ignores new buyers but still updates existing ones", () => {
  const table = new PresenceTable(salt);
  const presence = { rank: 1, dueMs: 0, untilMs: 0 };
  for (let lot = 0; lot <= 2 ** 20; lot++) table.set(lot, presence);
  table.set(7, { ...presence, rank: 2 });
  assert.deepEqual([table.size, table.get(2 ** 20), table.get(7)?.rank], [2 ** 20, undefined, 2]);
});
