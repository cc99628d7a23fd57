/** After a restore by `recover`, the data directory leads to the restored market or is refused. It never serves the old one. */
import assert from "node:assert/strict";
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../src/lib/assert.ts";
import { longTest } from "../../src/lib/depth.test-support.ts";
import {
  currentDataDirectory,
  refuseIfSetAside,
  unusedDirectory,
  writeSuccessor,
} from "../../src/processes/supervisor/data-directory/successor.ts";
import type { Choice } from "../../src/recovery/plan/choices.ts";
import { lockDirectory } from "../../src/storage/sqlite/file/directory-lock.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { runRecover } from "./commands.ts";
import { OperatorWorld } from "./world.ts";

const recursive = { recursive: true };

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
    const parent = present(world.folders[0], "the first market's folder");
    // Before its first sale, the moved market has nothing that the old one lacks.
    for (const step of ["idle", "sold"] as const) {
      await world.run(moved, [step, "archive"]);
      const { choices, choose } = await runRecover(data, world.archive);
      const isWanted = ({ action, source }: Choice): boolean =>
        step === "sold" ? action === "continue" : source === parent.path;
      const choice = present(choices.find(isWanted), "a choice");
      let hasEnded = false;
      const chosen = choose(choice, 600).finally(() => {
        hasEnded = true;
      });
      const keepRunning = async (): Promise<void> => {
        while (!hasEnded) await world.run(moved, ["idle", "archive"]);
      };
      await Promise.all([assert.rejects(chosen, /stays set aside, because a running market/), keepRunning()]);
      assert.throws(() => currentDataDirectory(data), /aside, but/);
    }
  });
});
