/**
 * bundle.ts DIRECTORY: bundles each program that runs in a market into one file of JavaScript, and some parts that
 * it loads later. Resolving, reading and linking hundreds of modules takes most of a process's start, and a market
 * starts seven processes with several threads.
 *
 * Beside each program it writes what the program was made from. bin/bundles.mjs compares that with the sources, so that
 * a checkout never runs an outdated program.
 */
import { hash } from "node:crypto";
import { appendFileSync, copyFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { build, type Plugin } from "esbuild";
import { root } from "./check.ts";

const orderThreads = ["src/storage/sqlite/reader-worker.ts", "src/storage/sqlite/writer-worker.ts"];
const frontendThreads = [
  "src/processes/frontend/pages/page-renderer-thread.ts",
  "src/ui/manual/manual-thread.ts",
  "src/api/spreadsheets/xlsx/workbook-thread.ts",
];

/** The programs to bundle, each with the entry modules of its threads. */
const programs: Readonly<Record<string, readonly string[]>> = {
  "src/cli/main.ts": ["src/cli/startup/market-comparison-thread.ts", ...orderThreads],
  "src/cli/programs/order.ts": orderThreads,
  "src/cli/programs/catalog.ts": [],
  "src/cli/programs/frontend.ts": frontendThreads,
  "src/cli/programs/standalone.ts": [...orderThreads, ...frontendThreads],
};

/** Files that the programs read from their own folder. */
const documents = ["src/ui/manual/reference.html", "src/ui/manual/search.html", "src/ui/manual/manual.css"];

/** Only this part of the command line keeps running. It never needs the other subcommands. */
const supervisor = "src/cli/subcommands/up.ts";

/** Parts that are needed only at the start. Loading them later would only cost memory. */
const startParts = [
  "src/cli/startup/start-guard.ts",
  "src/cli/startup/auto-restore.ts",
  "src/processes/supervisor/warm-up.ts",
  "src/processes/supervisor/hosts/host-setup.ts",
  "src/replication/external/open-engine.ts",
  "src/storage/archive/shipping/start-archiver.ts",
];

/** This delay ends before the processes write their compile cache (src/cli/programs/run-role.ts). */
const partsAfterMs = 2_500;

/**
 * Importing one of Node's modules as an ES module evaluates all its getters, which load further modules: `WebSocket` of `node:http`
 * loads 10 MiB of undici, and `node:fs` loads its streams. So the bundles read only the exports that they use.
 */
const lazyExports: Plugin = {
  name: "lazy-exports",
  setup(bundler): void {
    bundler.onResolve({ filter: /^node:(http|fs|crypto|util|net)$/ }, ({ path }) => ({
      path,
      namespace: "builtin",
    }));
    bundler.onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule("${path}");`,
    }));
  },
};

const nameOf = (program: string): string => basename(program, ".ts");

/** Bundles one program, and returns the paths of its source files. */
async function bundle(program: string, directory: string): Promise<readonly string[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [program],
    outdir: directory,
    bundle: true,
    // Parts that are loaded later become files of their own.
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node24",
    packages: "external",
    plugins: [lazyExports],
    metafile: true,
    logLevel: "warning",
  });
  const parts = Object.entries(metafile.outputs).filter(([, { entryPoint }]) => entryPoint !== undefined);
  const resident = parts.some(([, { entryPoint }]) => entryPoint === supervisor) ? supervisor : program;
  const isSubcommand = (path: string): boolean => dirname(path) === dirname(supervisor);
  const later = parts.flatMap(([path, { entryPoint = "" }]) =>
    [program, ...startParts].includes(entryPoint) || isSubcommand(entryPoint) ? [] : [basename(path)],
  );
  for (const [path, { entryPoint }] of parts)
    if (entryPoint === resident && later.length > 0) appendFileSync(join(root, path), loadLater(later));
  return Object.keys(metafile.inputs).filter((path) => !path.startsWith("builtin:"));
}

/**
 * Code that loads the other parts soon after the start, even if nothing needs them yet. A new version may be
 * installed while this one runs, and then they are gone.
 */
function loadLater(parts: readonly string[]): string {
  const imports = parts.map((part) => `import("./${part}").catch(() => {});`);
  return `setTimeout(() => { ${imports.join(" ")} }, ${partsAfterMs}).unref();\n`;
}

const beganMs = Date.now();

/** Describes a source file, so that bin/bundles.mjs can detect a change. */
function describe(path: string): object {
  const file = join(root, path);
  const sha256 = hash("sha256", readFileSync(file));
  const { size, ctimeMs } = statSync(file);
  // If the file was saved during the build, the bundle may have its old text. No file has the size -1.
  return { path, size: ctimeMs > beganMs ? -1 : size, ctimeMs, sha256 };
}

const [directory = "dist/bundles/market"] = process.argv.slice(2);
const modules = new Set(Object.entries(programs).flat(2));
const sourcesOf = new Map(Array.from(modules, (each) => [each, bundle(each, directory)]));
await Promise.all(
  Object.entries(programs).map(async ([program, threads]) => {
    const sources = await Promise.all([program, ...threads].flatMap((each) => sourcesOf.get(each) ?? []));
    const inputs = [...new Set([...sources.flat(), ...documents])].map(describe);
    writeFileSync(join(directory, `${nameOf(program)}.inputs.json`), JSON.stringify(inputs));
  }),
);
for (const document of documents) copyFileSync(join(root, document), join(directory, basename(document)));
