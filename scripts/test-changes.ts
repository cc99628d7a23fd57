/**
 * Finds the test files that local changes can affect, for `npm test -- --changed`. A module counts as depending on
 * every file whose path appears in one of its strings. That covers imports, worker threads, child programs and
 * documents. A path that is built from several strings may be missed.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Lists the files that are uncommitted, untracked, or changed in commits that have not been pushed upstream. */
function changedFiles(root: string): readonly string[] {
  const fork = spawnSync("git", ["merge-base", "HEAD", "@{upstream}"], { cwd: root, encoding: "utf8" });
  const base = fork.status === 0 ? fork.stdout.trim() : "HEAD";
  return [
    ...listGitFiles(root, "diff", "--name-only", "--no-renames", base),
    ...listGitFiles(root, "ls-files", "--others", "--exclude-standard"),
  ];
}

function listGitFiles(root: string, ...command: readonly string[]): readonly string[] {
  return execFileSync("git", [...command, "-z"], { cwd: root, encoding: "utf8" })
    .split("\0")
    .slice(0, -1);
}

/**
 * Returns the paths that appear in a module's strings, relative to its folder or to the root. A path with `*` or a
 * template placeholder is matched against `files`.
 */
function filesReferencedBy(module: string, source: string, files: readonly string[]): readonly string[] {
  const strings = source.replaceAll(/\$\{[^{}]*\}/g, "*").matchAll(/["`]([\w./*-]*[./][\w./*-]*)["`]/g);
  return Array.from(strings).flatMap(([, text = ""]) => {
    const paths = [join(dirname(module), text), text];
    if (!text.includes("*")) return paths;
    // Skip templates that cannot be paths, such as `${count}/${total}`.
    if (!/^\.|\w/.test(text)) return [];
    const either = paths
      .join("|")
      .replaceAll(".", "\\.")
      .replaceAll(/\*\*\/|\*/g, (stars) => (stars === "*" ? "[^/]+" : ".*"));
    const pattern = new RegExp(`^(${either})(\\.ts)?$`);
    return files.filter((file) => !file.endsWith(".test.ts") && pattern.test(file));
  });
}

/**
 * Returns a predicate that says whether a test file, given by its path from `root`, depends on a locally changed file.
 */
export function affectedByChanges(root: string): (file: string) => boolean {
  const changed = changedFiles(root);
  if (changed.includes("package-lock.json")) return () => true;
  const files = [...new Set([...listGitFiles(root, "ls-files"), ...changed])];
  const modules = files.filter((file) => /\.(tsx?|mjs)$/.test(file) && existsSync(join(root, file)));
  const uses = modules.flatMap((user) =>
    filesReferencedBy(user, readFileSync(join(root, user), "utf8"), files).map((used) => ({ user, used })),
  );
  const usesOf = Map.groupBy(uses, ({ used }) => used);
  const affected = new Set(changed);
  for (const file of affected) for (const { user } of usesOf.get(file) ?? []) affected.add(user);
  // A changed data file that no module mentions, such as a scenario, has no known users. Assume that it affects the
  // tests in its folder and in the parent folder.
  const data = changed.filter((file) => !usesOf.has(file) && !modules.includes(file));
  const folders = new Set(data.flatMap((file) => [dirname(file), dirname(dirname(file))]));
  return (file) => affected.has(file) || folders.has(dirname(file));
}
