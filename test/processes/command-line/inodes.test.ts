/** Tests what the operator learns about a disk that has free space, but no free inodes. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { statfsSync } from "node:fs";
import { test } from "node:test";
import { eventually } from "../../../lab/harness/wait.ts";
import { ResizableDisk, whyCannotMount } from "../../../lab/torture/resizable-disk.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

test("`doctor`, `status` and the metrics report a disk without free inodes", {
  skip: whyCannotMount,
}, async (t) => {
  const disk = new ResizableDisk(4_096);
  registerCleanup(t, disk.unmount);
  const market = await startMarket(t, { standalone: true, parent: disk.path });
  const warning = /^warning +disks: .*running out of space\n.*inodes for only \d+ more file/m;
  assert.doesNotMatch((await market.run("doctor")).stdout, /running out of space/);

  const { files, ffree } = statfsSync(disk.path);
  execFileSync("mount", ["-o", `remount,nr_inodes=${files - ffree}`, disk.path]);
  const metrics = async (): Promise<string> => (await fetch(`${market.url}/metrics`)).text();
  await eventually("the metric", async () => /^bazaar_disk_free_inodes\S* \d$/m.test(await metrics()));
  assert.match((await market.run("doctor")).stdout, warning);
  assert.match((await market.run("status")).stdout, /inodes for only/);
});
