/**
 * bundle.ts DIRECTORY: bundles each program that runs in a market into one JavaScript file, plus some chunks that it
 * imports on demand. Bundling speeds up startup: resolving, reading and linking hundreds of modules takes most of a
 * process's start time, and a market starts seven processes with several threads.
 *
 * Next to each bundle, the script writes a list of the bundle's source files. bin/bundles.mjs compares that list with
 * the current sources, so that a checkout never runs an outdated bundle.
 */
import { hash } from "node:crypto";
import { appendFileSync, copyFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { build, type Plugin } from "esbuild";
import { root } from "./check.ts";

const replicaThreads = ["src/storage/sqlite/reader-worker.ts", "src/storage/sqlite/writer-worker.ts"];
const frontendThreads = [
  "src/processes/frontend/pages/page-renderer-thread.ts",
  "src/ui/manual/manual-thread.ts",
  "src/imports/read/xlsx/workbook-thread.ts",
];

/** The programs to bundle, each with the entry modules of its threads. */
const programs: Readonly<Record<string, readonly string[]>> = {
  "src/cli/main.ts": ["src/cli/startup/market-comparison-thread.ts", ...replicaThreads],
  "src/cli/programs/order.ts": replicaThreads,
  "src/cli/programs/catalog.ts": [],
  "src/cli/programs/frontend.ts": frontendThreads,
  "src/cli/programs/standalone.ts": [...replicaThreads, ...frontendThreads],
};

/** Files that the programs read at run time. They are copied next to the bundles. */
const runtimeAssets = [
  "src/ui/manual/reference.html",
  "src/ui/manual/search.html",
  "src/ui/manual/manual.css",
];

/** The `up` subcommand is the only long-running part of the CLI bundle. It never loads the other subcommands. */
const supervisorModule = "src/cli/subcommands/up.ts";

/**
 * Modules that are needed only during startup. `generatePreloadCode` skips them, because preloading them would only waste memory.
 */
const startupOnlyModules = [
  "src/recovery/survey/examine-sources.ts",
  "src/recovery/carry-out/record-start.ts",
  "src/recovery/report/refusal-text.ts",
  "src/recovery/carry-out/auto-restore.ts",
  "src/recovery/carry-out/rebuild-database.ts",
  "src/processes/frontend/trace/otlp-tracing.ts",
  "src/processes/supervisor/warm-up.ts",
  "src/processes/supervisor/hosts/host-setup.ts",
  "src/replication/external/open-engine.ts",
  "src/storage/archive/shipping/start-archiver.ts",
  "src/storage/sqlite/check-store.ts",
];

/**
 * How long after startup a program preloads its remaining chunks. This must be before it writes its compile cache
 * (src/cli/programs/run-role.ts).
 */
const preloadDelayMs = 2_500;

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

const programName = (program: string): string => basename(program, ".ts");

/** Bundles one program, and returns the paths of its source files. */
async function bundle(program: string, directory: string): Promise<readonly string[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [program],
    outdir: directory,
    bundle: true,
    // Dynamically imported modules become separate chunk files. A thread stays one file, which start-thread.ts preloads.
    splitting: program in programs,
    format: "esm",
    platform: "node",
    target: "node26",
    // Every thread keeps its source text in memory. Names and short lines remain, so that stack traces are readable.
    minifyWhitespace: true,
    lineLimit: 120,
    packages: "external",
    plugins: [lazyExports],
    metafile: true,
    logLevel: "warning",
  });
  const parts = Object.entries(metafile.outputs).filter(([, { entryPoint }]) => entryPoint !== undefined);
  const resident = parts.some(([, { entryPoint }]) => entryPoint === supervisorModule)
    ? supervisorModule
    : program;
  const isSubcommand = (path: string): boolean => dirname(path) === dirname(supervisorModule);
  const later = parts.flatMap(([path, { entryPoint = "" }]) =>
    [program, ...startupOnlyModules].includes(entryPoint) || isSubcommand(entryPoint) ? [] : [basename(path)],
  );
  for (const [path, { entryPoint }] of parts)
    if (entryPoint === resident && later.length > 0)
      appendFileSync(join(root, path), generatePreloadCode(later));
  return Object.keys(metafile.inputs).filter((path) => !path.startsWith("builtin:"));
}

/**
 * Returns code that loads a program's remaining chunk files soon after startup, even if nothing needs them yet. Loading
 * them later could fail, because installing a new version deletes the old chunk files.
 */
function generatePreloadCode(parts: readonly string[]): string {
  const imports = parts.map((part) => `import("./${part}").catch(() => {});`);
  return `setTimeout(() => { ${imports.join(" ")} }, ${preloadDelayMs}).unref();\n`;
}

const buildStartMs = Date.now();

/**
 * Returns a source file's size, change time and hash, which bin/bundles.mjs uses to detect that the file has changed.
 */
function fingerprintSourceFile(path: string): object {
  const file = join(root, path);
  const sha256 = hash("sha256", readFileSync(file));
  const { size, ctimeMs } = statSync(file);
  // If the file was saved during the build, the bundle may contain its old text. Recording the size -1 marks the bundle
  // as outdated.
  return { path, size: ctimeMs > buildStartMs ? -1 : size, ctimeMs, sha256 };
}

const [directory = "dist/bundles/market"] = process.argv.slice(2);
const entryModules = new Set(Object.entries(programs).flat(2));
const sourcesByEntryModule = new Map(Array.from(entryModules, (each) => [each, bundle(each, directory)]));
await Promise.all(
  Object.entries(programs).map(async ([program, threads]) => {
    const sources = await Promise.all(
      [program, ...threads].flatMap((each) => sourcesByEntryModule.get(each) ?? []),
    );
    const inputs = [...new Set([...sources.flat(), ...runtimeAssets])].map(fingerprintSourceFile);
    writeFileSync(join(directory, `${programName(program)}.inputs.json`), JSON.stringify(inputs));
  }),
);
for (const document of runtimeAssets) copyFileSync(join(root, document), join(directory, basename(document)));
