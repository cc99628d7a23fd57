/** Takes the program, the client and the manual's payout program of an earlier release from git's history. */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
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

const sourcePaths = [
  ...["bin", "src", "published", "docs/*pay*.md", "package.json", "tsconfig.json"],
  ...["scripts/bundle.ts", "scripts/check.ts", ":!*.test.ts"],
];
const checkouts = new Map<Release, string>();
const bundles = "dist/bundles/market";

/** Returns the directory of the release's files, which all tests of this process share. */
function sharedCheckout(release: Release): string {
  return checkouts.getOrInsertComputed(release, () => {
    const directory = mkdtempSync(join(tmpdir(), "bazaar-release-"));
    process.once("exit", () => rmSync(directory, { recursive: true }));
    const archive = join(directory, "release.tar");
    const words = ["archive", "--output", archive, releaseCommits[release], ...sourcePaths];
    execFileSync("git", words, { cwd: root });
    execFileSync("tar", ["-xf", archive, "-C", directory]);
    symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
    return directory;
  });
}

/** Returns the root of the release's sources, which a test must not change. */
export const checkOutRelease = (release: Release): URL => pathToFileURL(`${sharedCheckout(release)}/`);

/**
 * Returns the root of an installation, whose `bin/bazaar.mjs` the test may replace. It runs the release's bundles, as
 * users do. From the sources, each process would take several times as long to start.
 */
export function installRelease(t: TestContext, release: Release): URL {
  const checkout = sharedCheckout(release);
  if (!existsSync(join(checkout, bundles)))
    execFileSync(process.execPath, ["scripts/bundle.ts", bundles], { cwd: checkout });
  const directory = mkdtempSync(join(tmpdir(), "bazaar-installed-"));
  t.after(() => rmSync(directory, { recursive: true }));
  // A bundle finds `bin` from its real path, so a link would not do.
  for (const name of ["bin", "dist", "docs", "package.json"])
    cpSync(join(checkout, name), join(directory, name), { recursive: true });
  for (const name of ["src", "published", "node_modules"])
    symlinkSync(join(checkout, name), join(directory, name));
  return pathToFileURL(`${directory}/`);
}
