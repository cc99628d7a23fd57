/** Follows the advice that `doctor` and `forget-customer` give about the databases that healing and recoveries leave. */
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { listSetAsideData, removalAdvice } from "../../src/cli/diagnosis/set-aside-data.ts";
import {
  currentDataDirectory,
  writeSuccessor,
} from "../../src/processes/supervisor/data-directory/successor.ts";
import { quarantineStore } from "../../src/storage/sqlite/file/damage.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { BoxOffice } from "./box-office.ts";

test("the printed commands remove old databases, and nothing that a market needs", async (t) => {
  const root = temporaryDirectory(t);
  const data = join(root, "Ann's [shop]");
  const [first, current, unrelated] = [`${data}/restored`, `${data}/restored-2`, `${data}/restored-3`];
  for (const directory of [data, first, current, unrelated]) {
    mkdirSync(directory);
    await BoxOffice.create(directory);
    writeFileSync(`${directory}/order-1/orders.sqlite`, "ann");
  }
  const doubtsFrom = async (directory: string) =>
    (await listSetAsideData(directory)).map(({ doubt }) => doubt);
  assert.deepEqual(await doubtsFrom(unrelated), []);
  writeSuccessor(data, first, current);
  renameSync(`${first}/order-1`, `${root}/other-disk`);
  symlinkSync(`${root}/other-disk`, `${first}/order-1`);
  const replica = join(current, "order-1");
  mkdirSync(`${replica}/log.set-aside-1`);
  for (const name of ["orders.sqlite.set-aside-1", "orders.sqlite.set-aside-1-wal", "log.set-aside-1/a"])
    writeFileSync(join(replica, name), "ann");

  const advice = removalAdvice(await listSetAsideData(current));
  const commands = advice.match(/(?<=^ {2}[1-9]\d* [KM]iB: )rm .*/gm) ?? [];
  assert.equal(commands.length, 3, advice);
  renameSync(current, `${root}/moved`);
  assert.deepEqual(
    await doubtsFrom(data),
    ["not-replaced", "not-replaced"],
    "the old data may be all that is left",
  );
  renameSync(`${root}/moved`, current);

  execSync(commands.join(" && "));
  assert.deepEqual(await doubtsFrom(current), ["linked", "not-replaced"]);
  rmSync(`${root}/other-disk/orders.sqlite`);
  assert.deepEqual(
    readdirSync(root, { recursive: true, encoding: "utf8" })
      .filter((path) => /orders\.sqlite$|set-aside/.test(path))
      .map((path) => join(root, path))
      .sort(),
    [current, unrelated].map((directory) => `${directory}/order-1/orders.sqlite`),
  );
  assert.deepEqual([data, first].map(currentDataDirectory), [current, current]);

  quarantineStore(replica);
  assert.match(removalAdvice(await listSetAsideData(current)), /keep it until its replica has been rebuilt/);
});
