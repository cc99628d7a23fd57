/**
 * build.ts [DIRECTORY]: compiles the sources to JavaScript for an installed package, because Node does not run TypeScript under
 * node_modules. It needs no shell or other program of the system, so that the client can be built on Windows.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { root } from "./check.ts";

const tsc = "node_modules/typescript/bin/tsc";

/**
 * Runs a script with the current Node executable. If the script fails, the build exits with its status; the script has
 * already printed the error.
 */
function runScript(...words: readonly string[]): void {
  const { status, error } = spawnSync(process.execPath, words, { cwd: root, stdio: "inherit" });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

function readFilesRecursively(folder: string): ReadonlyMap<string, Buffer> {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(paths.map((path) => [relative(folder, path), readFileSync(path)]));
}

// Running processes may be using the output directory. So the build writes to a temporary directory, and swaps it in
// when complete.
const directory = resolve(root, process.argv[2] ?? "dist");
const newDirectory = `${directory}.${process.pid}.tmp`;
const oldDirectory = `${directory}.${process.pid}.old.tmp`;
// The playground depends on no other build step, so it is built in parallel with them.
const playground = spawn(
  process.execPath,
  ["scripts/playground/build.ts", join(newDirectory, "playground.html")],
  {
    cwd: root,
    stdio: "inherit",
  },
);
process.on("exit", () => {
  playground.kill();
  for (const path of [newDirectory, oldDirectory]) rmSync(path, { recursive: true, force: true });
});
for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

runScript(tsc, "-p", "tsconfig.dist.json", "--outDir", newDirectory);
runScript(tsc, "-p", "tsconfig.client.json", "--noCheck", "--outDir", newDirectory);
runScript("scripts/client-package.ts", newDirectory);
for (const path of ["src/ui/manual/reference.html", "src/ui/manual/search.html", "src/ui/manual/manual.css"])
  copyFileSync(join(root, path), join(newDirectory, path));
runScript("scripts/pages.ts", newDirectory);
runScript("scripts/bundle.ts", join(newDirectory, "bundles/market"));
const [status] = await once(playground, "exit");
if (status !== 0) process.exit(1);

// Replace the old build only if the new one differs. Replacing takes two renames, and a process that starts between
// them finds no files.
if (
  existsSync(directory) &&
  !isDeepStrictEqual(readFilesRecursively(newDirectory), readFilesRecursively(directory))
)
  renameSync(directory, oldDirectory);
if (!existsSync(directory)) renameSync(newDirectory, directory);
