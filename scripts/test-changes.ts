/**
 * Which files a change can affect, for `npm test -- --changed`. A module depends on every file whose path is in one of its
 * strings: imports, but also threads, child programs and documents. A path that is put together from parts may be missed.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Uncommitted and untracked files, and those of commits that the upstream branch lacks. */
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

/** The `files` that a module names, from its own folder or from the root. Stars and placeholders match any name. */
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

/** Returns whether a test file, given by its path from `root`, depends on a file that was changed locally. */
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
  // Data that no module names, such as a scenario, is read by tests in its folder or the one above.
  const data = changed.filter((file) => !usesOf.has(file) && !modules.includes(file));
  const folders = new Set(data.flatMap((file) => [dirname(file), dirname(dirname(file))]));
  return (file) => affected.has(file) || folders.has(dirname(file));
}
