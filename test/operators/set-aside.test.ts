/** After a restore by `recover`, the data directory leads to the restored market or is refused. It never serves the old one. */
import assert from "node:assert/strict";
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../src/lib/assert.ts";
import { fullTest, longTest } from "../../src/lib/depth.test-support.ts";
import {
  currentDataDirectory,
  refuseIfSetAside,
  unusedDirectory,
  writeSuccessor,
} from "../../src/processes/supervisor/data-directory/successor.ts";
import { lockDirectory } from "../../src/storage/sqlite/file/directory-lock.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { runRecover } from "./commands.ts";
import { type DataDirectory, OperatorWorld } from "./world.ts";

const recursive = { recursive: true };

/** Keeps the `moved` market running, without a sale, until the choice has been refused. */
async function assertRefusedBeside(
  world: OperatorWorld,
  moved: DataDirectory,
  choosing: Promise<unknown>,
): Promise<void> {
  let hasEnded = false;
  const chosen = choosing.finally(() => {
    hasEnded = true;
  });
  const keepRunning = async (): Promise<void> => {
    while (!hasEnded) await world.run(moved, ["idle", "archive"]);
  };
  await Promise.all([assert.rejects(chosen, /stays set aside, because a running market/), keepRunning()]);
}

fullTest("old data is not restored again beside a moved market that runs but has not sold yet", async (t) => {
  const world = new OperatorWorld(temporaryDirectory(t));
  const shop = world.addEmptyDirectory();
  await world.run(shop, ["sold", "archive"]);
  const untilMs = world.folders[0]?.moments.at(-1);
  await world.run(shop, ["idle", "archive"]);
  const restore = async (quietSeconds: number): Promise<string | undefined> => {
    const { choices, choose } = await runRecover(shop.path, world.archive, { untilMs });
    return await choose(present(choices[0], "a restore"), quietSeconds);
  };
  const moved = { ...shop, path: join(temporaryDirectory(t), "moved") };
  renameSync(present(await restore(0), "the restored directory"), moved.path);
  await world.run(moved, ["idle", "archive"]);
  await assertRefusedBeside(world, moved, restore(600));
});

longTest("a recovery sets the old market aside", async (t) => {
  const world = new OperatorWorld(temporaryDirectory(t));
  const copyOf = (directory: string): string => {
    const copy = temporaryDirectory(t);
    cpSync(directory, copy, recursive);
    return copy;
  };
  const recover = async (directory: string, action = "restore-archive"): Promise<string | undefined> => {
    const { choices, choose } = await runRecover(directory, world.archive);
    return await choose(
      present(
        choices.find((each) => each.action === action),
        action,
      ),
    );
  };
  const shop = world.addEmptyDirectory();
  await world.run(shop, ["sold", "archive"]);
  const data = copyOf(shop.path);
  await world.run(shop, ["sold", "archive"]);
  writeFileSync(join(data, "token"), "sesame\n");

  await t.test("but not while a restored market without a pointer runs", async (each) => {
    const copy = copyOf(data);
    each.after(lockDirectory(join(copy, "restored")).release);
    await assert.rejects(recover(copy), /earlier restore's market runs/);
    assert.equal(currentDataDirectory(copy), copy);
  });

  const restored = join(data, "restored");
  assert.equal(await recover(data), restored);
  assert.equal(currentDataDirectory(data), restored);
  assert.equal(readFileSync(join(restored, "token"), "utf8"), "sesame\n");
  assert.throws(() => refuseIfSetAside(data), /has just replaced/);

  const accidents: Readonly<Record<string, (copy: string) => void>> = {
    "a crash before the last step": (copy) =>
      renameSync(`${copy}/restored/cluster.json`, `${copy}/restored/restoring`),
    "a move of the restored market": (copy) => renameSync(`${copy}/restored`, `${copy}/elsewhere`),
    "a swap for another market": (copy) => cpSync(`${copy}/cluster.json`, `${copy}/restored/cluster.json`),
    "damage to the pointer": (copy) => writeFileSync(`${copy}/successor`, "{"),
    "a pointer to itself": (copy) => writeSuccessor(copy, copy, copy),
  };
  for (const [i, [name, happen]] of Object.entries(accidents).entries())
    await t.test(`after ${name}, nothing starts until the next choice`, async () => {
      const copy = copyOf(data);
      happen(copy);
      assert.throws(() => currentDataDirectory(copy), /aside, but/);
      const chosen = await recover(copy, i === 0 ? "restore-archive" : "continue");
      assert.equal(currentDataDirectory(copy), chosen ?? copy);
    });

  await t.test("the old files may be deleted, and the restored ones moved up", () => {
    const copy = copyOf(data);
    for (const name of ["cluster.json", "order-1"]) rmSync(join(copy, name), recursive);
    assert.equal(currentDataDirectory(copy), join(copy, "restored"));
    renameSync(`${copy}/restored/cluster.json`, `${copy}/cluster.json`);
    assert.equal(currentDataDirectory(copy), copy);
  });

  await t.test("after a second recovery, both earlier paths lead to the newest market", async () => {
    await world.run(shop, ["sold", "archive"]);
    const newest = await recover(restored);
    assert.equal(newest, `${restored}-2`);
    assert.equal(currentDataDirectory(restored), newest);
    rmSync(restored, recursive);
    assert.equal(currentDataDirectory(data), newest);
    assert.equal(unusedDirectory(data), `${restored}-3`, "a deleted folder's name is not used again");
  });

  await t.test("the old market does not come back while a moved one writes to the archive", async () => {
    const moved = { ...shop, path: join(temporaryDirectory(t), "moved") };
    renameSync(currentDataDirectory(data), moved.path);
    await world.run(moved, ["sold", "archive"]);
    const { choices, choose } = await runRecover(data, world.archive);
    const choice = present(
      choices.find(({ action }) => action === "continue"),
      "continue",
    );
    await assertRefusedBeside(world, moved, choose(choice, 600));
    assert.throws(() => currentDataDirectory(data), /aside, but/);
  });
});
