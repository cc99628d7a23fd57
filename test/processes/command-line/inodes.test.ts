/** Tests what the operator learns about a disk that has free space, but no free inodes. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../../../lab/harness/wait.ts";
import { ResizableDisk, whyCannotMount } from "../../../lab/torture/resizable-disk.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

const inodesMax = 500;

test("`doctor`, `status` and the metrics report a disk without free inodes", {
  skip: whyCannotMount,
}, async (t) => {
  const disk = new ResizableDisk(4_096);
  registerCleanup(t, disk.unmount);
  const market = await startMarket(t, { standalone: true, parent: disk.path });
  const warning = /^warning +disks: .*running out of space\n.*inodes for only \d+ more file/m;
  assert.doesNotMatch((await market.run("doctor")).stdout, /running out of space/);

  // `mount` refuses a limit below the number of files, which the market changes. So set a higher one, and use it up.
  execFileSync("mount", ["-o", `remount,nr_inodes=${inodesMax}`, disk.path]);
  assert.throws(() => {
    for (let file = 0; file < inodesMax; file++) writeFileSync(join(disk.path, `filler-${file}`), "");
  }, /ENOSPC/);
  const metrics = async (): Promise<string> => (await fetch(`${market.url}/metrics`)).text();
  await eventually("the metric", async () => /^bazaar_disk_free_inodes\S* \d$/m.test(await metrics()));
  assert.match((await market.run("doctor")).stdout, warning);
  assert.match((await market.run("status")).stdout, /inodes for only/);
});
