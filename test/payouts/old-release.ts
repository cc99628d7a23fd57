/** Takes the program, the client and the manual's payout program of an earlier release from git's history. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { pathToFileURL } from "node:url";

export const releaseCommits = {
  "1.0": "72d5dcb0",
  "2.0": "2cf71991",
} as const;
export type Release = keyof typeof releaseCommits;
const root = join(import.meta.dirname, "../..");

/** The options of a test that needs this release. */
export const needsRelease = (release: Release): { readonly skip: string | false } => ({
  skip:
    spawnSync("git", ["cat-file", "-e", releaseCommits[release]], { cwd: root }).status !== 0 &&
    `git does not have the commit ${releaseCommits[release]}`,
});

const shopPaths = ["src/client", "src/lib", "docs/*pay*.md", "package.json", "tsconfig.json"];
/** What the command `bazaar` needs besides. */
export const programPaths = [...shopPaths, "bin", "src", "published"];

/** Returns the root of the files, which are deleted after the test. */
export function checkOutRelease(t: TestContext, release: Release, paths = shopPaths): URL {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-release-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const archive = join(directory, "release.tar");
  execFileSync("git", ["archive", "--output", archive, releaseCommits[release], ...paths], { cwd: root });
  execFileSync("tar", ["-xf", archive, "-C", directory]);
  symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
  return pathToFileURL(`${directory}/`);
}
