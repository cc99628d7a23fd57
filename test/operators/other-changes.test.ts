/** Tests histories that have changes but no sales that the market lacks: it starts, and warns until the operator chooses. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { named } from "../../src/app/fixture.test-support.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../src/lib/random.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { listHistoriesAt } from "../../src/storage/archive/reading/find-market.ts";
import {
  acknowledgeWarnings,
  deleteArchiveNotes,
  openArchiveNotes,
  readUnacknowledgedWarnings,
} from "../../src/storage/archive/shipping/local-notes.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { BoxOffice, nextDistinctTimeMs } from "./box-office.ts";
import { request, unrevokedKeys } from "./clients.ts";
import { findStartupRefusal, runArchiveComparison, runRecover, runRestore } from "./commands.ts";
import { OperatorWorld } from "./world.ts";

/** Reads the notes from which `up`, `status` and `doctor` warn. */
async function hasWarning(data: string): Promise<boolean> {
  const warnings = await readUnacknowledgedWarnings(openArchiveNotes(data));
  return [...warnings.values()].some(({ title }) => title === "has changes that this market lacks");
}

async function setUp(t: TestContext, kind: "copy" | "restore" = "copy") {
  const world = new OperatorWorld(temporaryDirectory(t));
  const market = world.addEmptyDirectory();
  await world.run(market, ["sold", "archive", "back-up"]);
  const other =
    kind === "copy" ? world.copy(market) : await world.restore(present(world.backups[0], "a backup"));
  await world.run(other, ["idle", "archive"]);
  const replaceKey = async (): Promise<void> => {
    const office = await BoxOffice.open(other.path);
    await office.commit(
      ...unrevokedKeys(office).map(({ id }) => request("change-key", { key: id, status: "revoked" })),
      request("add-key", { name: "new", scopes: ["checkout"], nonce: [1, 2, 3, 4] }),
    );
    await office.close();
    await world.run(other, ["archive"]);
  };
  const fork = async (): Promise<void> => {
    const office = await BoxOffice.open(market.path);
    await office.commit(request("place", { side: "buy", shape: "single", lines: [named("seat 90", 1)] }));
    await office.close();
    // A box office archives only once its log is as long as the other history.
    await world.run(market, ["idle", "idle", "archive"]);
    assert.equal((await listHistoriesAt(world.archive)).length, 2);
  };
  const startWarns = async (data = market.path): Promise<boolean> => {
    assert.equal(await findStartupRefusal(data, world.archive), undefined);
    return await hasWarning(data);
  };
  const choose = async (action: string, isInFeed = true): Promise<string | undefined> => {
    const { text, choices, otherChoices = [], choose } = await runRecover(market.path, world.archive);
    assert.deepEqual(choices, []);
    const lacked = isInFeed ? ".*\\d key-" : "requests that the feed does not show";
    assert.match(text, new RegExp(`has changes that this market lacks: ${lacked}`));
    return await choose(
      present(
        otherChoices.find((each) => each.action === action),
        action,
      ),
    );
  };
  return { world, market, other, replaceKey, fork, startWarns, choose };
}

for (const kind of ["copy", "restore"] as const)
  test(`each edit in a ${kind} warns until it is given up, its ticks never do, and its sale refuses the start`, async (t) => {
    const { world, market, other, replaceKey, startWarns, choose } = await setUp(t, kind);
    assert.equal(await startWarns(), false);
    const acknowledge = () => acknowledgeWarnings(openArchiveNotes(market.path));
    for (const giveUp of [...(kind === "copy" ? [acknowledge] : []), () => choose("continue")]) {
      await replaceKey();
      assert.deepEqual([await startWarns(), await startWarns()], [true, true]);
      await giveUp();
      await world.run(other, ["idle", "archive"]);
      assert.equal(await startWarns(), false);
    }
    await world.run(other, ["sold", "archive"]);
    assert.match(`${await findStartupRefusal(market.path, world.archive)}`, /has sales that the market/);
  });

const drawnCases = Array.from({ length: byDepth(2, 2, 6) }, (_, i) => testSeed + i).flatMap((seed) =>
  ["continue", "acknowledge"].map((decision) => ({ seed, decision })),
);
for (const { seed, decision } of drawnCases)
  test(`new hosts and restored markets warn of other changes until the operator's ${decision} (seed ${seed})`, async (t) => {
    const random = seededRandom(seed);
    const { world, market, other, replaceKey, fork, startWarns, choose } = await setUp(t);
    const replaceHost = async (): Promise<void> => {
      await world.run(market, ["idle", "archive"]);
      await deleteArchiveNotes(market.path);
    };
    const findLocation = async (): Promise<string> => {
      const histories = await listHistoriesAt(world.archive, readMarketOrigin(market.path).cluster);
      const [longest] = histories.toSorted((a, b) => (b.timeline?.end ?? 0) - (a.timeline?.end ?? 0));
      return present(longest, "the market's history").location;
    };
    const restore = async (): Promise<void> => {
      const { path } = world.addEmptyDirectory();
      await runRestore(await findLocation(), path, random() < 0.5 ? await nextDistinctTimeMs() : undefined);
      Object.assign(market, { path });
      await runArchiveComparison(path, world.archive);
      assert.ok(await hasWarning(path), "a comparison that cannot read the database warns too");
      await replaceHost();
    };

    const isInFeed = random() < 0.5;
    if (isInFeed) await replaceKey();
    else {
      const office = await BoxOffice.open(other.path);
      await office.commit(request("add-webhook", { url: "https://unseen-in-the-feed.example/" }));
      await office.close();
      await world.run(other, ["archive"]);
    }
    assert.equal(await startWarns(), true);
    await fork();
    await replaceHost();
    assert.equal(await startWarns(), true);
    const own = await findLocation();
    const { choices, text } = await runRecover(world.addEmptyDirectory().path, world.archive);
    const alone = choices.find(({ source, served }) => source === own && served === undefined);
    assert.equal(alone?.ignores?.length, 1, `after a lost disk, the choice names the copy:\n${text}`);
    // Every other history has no restore, so that the decision is also made in the forked folder.
    for (let restores = (seed % 2) * integerBetween(random, 1, 2); restores > 0; restores--) {
      await restore();
      assert.equal(await startWarns(), true);
    }
    if (decision === "continue") await replaceHost().then(() => choose(decision, isInFeed));
    else
      assert.match(
        `${(await acknowledgeWarnings(openArchiveNotes(market.path)))[0]?.advice}`,
        /recover.*skip that if .* test copy's, or has been removed/s,
      );
    await replaceHost();
    assert.equal(await startWarns(), false);
    const { path } = world.addEmptyDirectory();
    await runRestore(await findLocation(), path);
    assert.equal(await startWarns(path), false, "a restore keeps the decision");
  });

for (const action of ["restore-archive", "restore-log"])
  test(`after a snapshot was put back and has sold, ${action} revokes the key again`, async (t) => {
    const { world, replaceKey, fork, startWarns, choose } = await setUp(t);
    await replaceKey();
    assert.equal(await startWarns(), true);
    await fork();
    assert.equal(await startWarns(), true);
    const restored = present(await choose(action), "a directory");
    assert.equal(await startWarns(restored), false);
    const office = await BoxOffice.open(restored);
    const names = unrevokedKeys(office).map(({ name }) => name);
    await office.close();
    assert.deepEqual(names, action === "restore-archive" ? ["new"] : []);
    if (action !== "restore-archive") return;
    const { text } = await runRecover(restored, world.archive);
    assert.match(text, /runs from \S+ to \S+ The market descends from it.\s+Keeps 1 order.*is no ancestor/s);
  });
