/** The deployment files and the manual's steps agree with each other. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), "utf8");

test("the systemd unit can write to the documented archive path, and starts if that volume is missing", () => {
  const [, archive = ""] = /--archive (\/\S+)/.exec(read("docs/backups.md")) ?? [];
  const [, writable] = /^ReadWritePaths=-(\S+)$/m.exec(read("deploy/bazaar.service")) ?? [];
  assert.ok(archive.startsWith(`${writable}/`), `${archive} is not below ${writable}`);
});

test("systemd leaves a process that ran out of memory to the supervisor, and restarts the supervisor", () => {
  for (const path of ["deploy/bazaar.service", "docs/operations.md"]) {
    const [service = ""] = /^\[Service\]\n(.+\n)+/m.exec(read(path)) ?? [];
    assert.match(service, /^OOMPolicy=continue$/m, path);
    assert.match(service, /^Restart=on-failure$/m, path);
  }
});

test("the upgrade steps cover versions that lack `drain`", () => {
  const release = read("CHANGELOG.md")
    .split("\n## ")
    .findLast((section) => section.includes("`drain`"));
  const [, steps = ""] = read("docs/several-machines.md").split("\n## Upgrade\n");
  assert.ok(steps.includes(`before ${release?.split("\n")[0]} have no \`drain\``));
});
