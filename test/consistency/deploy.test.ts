/** Checks that the files in deploy/ are consistent with the instructions in the manual. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

const readRepositoryFile = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

test("the systemd unit makes the documented archive path writable, without requiring that the path exists", () => {
  const [, archive = ""] = /--archive (\/\S+)/.exec(readRepositoryFile("docs/operate/backups.md")) ?? [];
  const [, writable] = /^ReadWritePaths=-(\S+)$/m.exec(readRepositoryFile("deploy/bazaar.service")) ?? [];
  assert.ok(archive.startsWith(`${writable}/`), `${archive} is not below ${writable}`);
});

test("the systemd unit sets OOMPolicy=continue and Restart=on-failure, both in deploy/ and in the manual", () => {
  for (const path of ["deploy/bazaar.service", "docs/operate/deploy.md"]) {
    const [service = ""] = /^\[Service\]\n(.+\n)+/m.exec(readRepositoryFile(path)) ?? [];
    assert.match(service, /^OOMPolicy=continue$/m, path);
    assert.match(service, /^Restart=on-failure$/m, path);
  }
});
