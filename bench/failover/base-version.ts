/** Finds or builds the version that the failover benchmark compares this checkout with. */
import { execFileSync } from "node:child_process";
import { existsSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { root } from "../../scripts/check.ts";
import { releaseCommits } from "../../test/payouts/old-release.ts";
import { exitWithError } from "../exit-with-error.ts";

/** Builds a commit with this checkout's dependencies, in the empty directory `path`. */
function buildCommit(commit: string, path: string): string {
  const archive = join(path, "sources.tar");
  execFileSync("git", ["archive", "--output", archive, commit], { cwd: root });
  execFileSync("tar", ["-xf", archive, "-C", path]);
  symlinkSync(join(root, "node_modules"), join(path, "node_modules"));
  execFileSync(process.execPath, ["scripts/build.ts"], { cwd: path });
  return path;
}

/** Returns the `bin/bazaar.mjs` of `base`, which is a built checkout's directory, or a release to build in `scratch`. */
export function prepareBaseVersion(base: string, scratch: string): string {
  const commit = new Map(Object.entries(releaseCommits)).get(base);
  const entry = resolve(commit === undefined ? base : buildCommit(commit, scratch), "bin/bazaar.mjs");
  if (!existsSync(entry))
    exitWithError(`--against must name a release or a built checkout, but there is no ${entry}`);
  return entry;
}
