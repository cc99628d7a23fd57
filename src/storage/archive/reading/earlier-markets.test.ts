import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { sampleOrigin } from "../../backup/backup.test-support.ts";
import { ChunkEncoder } from "../../backup/chunks.ts";
import { encodeMetadata } from "../../backup/metadata.ts";
import { FullCopyWriter } from "../objects/full-copy.ts";
import { MemoryObjects } from "../objects/objects.test-support.ts";
import { findCurrentHistory } from "./earlier-markets.ts";
import { formatMarketList, type MarketSummary, summarizeMarket } from "./market-summary.ts";

const oneRestoration = [{ backupPosition: 1, backupOrders: 1, resumedAfter: 9 }];
const marketSummary = (id: string, firstMs: number, lastMs: number, others: object = {}): MarketSummary => ({
  ...{ id, location: id, objects: new MemoryObjects(), firstMs, lastMs },
  ...{ orders: 1, isExact: true, restorations: [], ...others },
});

test("if an archive holds backups of several markets, a restore picks one automatically only if it is clear which market is current", () => {
  for (const [why, other, expected] of [
    ["a replacement", marketSummary("b", 21, 30, { restorations: oneRestoration }), "b"],
    [
      "a trial that outlived the original",
      marketSummary("b", 15, 30, { restorations: oneRestoration }),
      undefined,
    ],
    ["a trial that ended", marketSummary("b", 15, 16, { restorations: oneRestoration }), undefined],
    ["a new market that sold nothing", marketSummary("b", 21, 30, { orders: 0 }), "a"],
    ["a new market that sold", marketSummary("b", 21, 30), undefined],
    [
      "no full copy",
      marketSummary("b", 21, 30, { orders: 0, isExact: false, restorations: undefined }),
      undefined,
    ],
  ] as const)
    assert.equal(findCurrentHistory([marketSummary("a", 10, 20), other])?.id, expected, why);
});

test("the summary of an archived market shows the number of orders recorded at the end of its full backup", async () => {
  const objects = new MemoryObjects();
  const [output, encoder] = [new FullCopyWriter(objects), new ChunkEncoder()];
  const contents = {
    position: 9,
    rules: 8,
    items: 1,
    orders: 7,
    cancellations: 0,
    answers: 0,
    index: 9,
    term: 1,
  };
  await output.write(encoder.begin());
  await output.write(encoder.chunk({ kind: "description", bytes: encodeMetadata(sampleOrigin) }));
  await output.write(encoder.chunk({ kind: "orders", bytes: randomBytes(3 * 2 ** 20) }));
  await output.write(encoder.chunk({ kind: "end", bytes: encodeMetadata(contents) }));
  await output.finish(9);
  const summary = await summarizeMarket({ id: "a", location: "/a", objects }, undefined);
  assert.match(formatMarketList([summary]), /\/a +"made up", at least 7 orders until \S+, created new$/);
});
