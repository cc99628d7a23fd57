/**
 * Runs random sequences of operator actions, such as copying, restoring and restarting data directories. Once a
 * readable archive records a sale, shipment or refund, it must never happen a second time, unless the operator has
 * explicitly accepted that risk. Other sequences undo mistakes, and must end in the shop that the operator meant.
 */
// Needs its own process, because it reuses store threads regardless of BAZAAR_TEST_DEPTH.

import { test } from "node:test";
import { reuseStoreThreads } from "../../scripts/reuse-store-threads.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { embeddedSite } from "./embedded-site.ts";
import { runForkHistory } from "./fork-history.ts";
import { runHistory } from "./history.ts";
import { runUndoHistory } from "./undo-history.ts";
import { OperatorWorld } from "./world.ts";

reuseStoreThreads();

/**
 * Seeds that each exposed a bug in version 0.4. They reproduce those cases only as long as the test draws its random
 * numbers in the same sequence.
 */
const regressionSeeds = {
  snapshot: 11,
  oldDirectory: 24,
  unreadableFolder: 40,
  rewoundRefund: 31,
  rewoundParcel: 18,
  heldParcel: 31,
};
const newSeeds = Array.from({ length: byDepth(1, 1, 100) }, (_, i) => testSeed + i);

for (const seed of new Set([...byDepth([], [], Object.values(regressionSeeds)), ...newSeeds])) {
  test(`no unit is sold twice when a data directory is randomly copied and restored between restarts (seed ${seed})`, async (t) => {
    const world = new OperatorWorld(temporaryDirectory(t), !Object.values(regressionSeeds).includes(seed));
    await runHistory(world, seed).catch((cause: unknown) => {
      const variables = `BAZAAR_TEST_SEED=${seed} BAZAAR_TEST_DEPTH=${byDepth("quick", "standard", "full")}`;
      const replay = `${variables} node --test --test-name-pattern 'sold twice.*seed ${seed}\\b' test/operators/histories.test.ts`;
      throw new Error([cause, ...world.trace, `To replay it: ${replay}`].join("\n"), { cause });
    });
  });
}

for (const seed of newSeeds.slice(0, 20))
  test(`undos, snapshots and test copies end in the right shop, with every dropped order listed (seed ${seed})`, (t) =>
    runUndoHistory(embeddedSite(temporaryDirectory(t), temporaryDirectory(t)), seed, [
      ["undo", "undo", "undo", "go-back"],
      ["snapshot"],
      ["test-copy"],
    ]));

for (const seed of newSeeds.slice(0, 20))
  test(`nothing that was taken away comes back with a backup file, whatever was restored before (seed ${seed})`, (t) =>
    runUndoHistory(embeddedSite(temporaryDirectory(t), temporaryDirectory(t)), seed, [
      ["backup"],
      [seed % 2 === 0 ? "snapshot" : "test-copy"],
      ["undo"],
    ]));

for (const seed of newSeeds.slice(0, 20))
  test(`a restore of one of three timelines keeps or lists every order, shipment and refund (seed ${seed})`, (t) =>
    runForkHistory(temporaryDirectory(t), seed));
