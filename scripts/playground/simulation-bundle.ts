/**
 * Bundles simulated code for a browser's worker. It does at build time what lab/sim/hooks.ts and lab/feature-parts.ts do as
 * Node loads modules, and replaces Node's own modules with those in `node/`.
 */
import { existsSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { featureFolders } from "../../lab/feature-parts.ts";
import {
  productionPathOf,
  replacedFiles,
  replacedPackages,
  withSimulatedClock,
} from "../../lab/sim/substitutions.ts";
import { present } from "../../src/lib/assert.ts";
import { root } from "../check.ts";

export interface Bundle {
  readonly script: string;
  /** The names of the npm packages that the bundle contains. */
  readonly packages: readonly string[];
}

/** Production code imports these files on demand, and never in a simulated market. They need SQLite, DNS or real files. */
const excludedFiles = [
  "address-guard.ts",
  "bootstrap-file.ts",
  "deliveries.ts",
  "html-pages.ts",
  "lost-database.ts",
  "openapi.ts",
  "spool.ts",
  "start-archiver.ts",
];

const standIn = (name: string): string => join(import.meta.dirname, "node", `${name}.ts`);
const productionFile = (path: string): string | undefined => productionPathOf(pathToFileURL(path).href);
const endsInOneOf = (files: readonly string[]): RegExp =>
  new RegExp(`/(${files.map((file) => basename(file, ".ts")).join("|")})\\.ts$`);

/** Replaces lab/feature-parts.ts for a module that loads `file` of each feature. */
function partsModule(file: string): string {
  const parts = [...featureFolders]
    .map(([feature, folder]) => ({ feature, path: `./lab/features/${folder}${file}` }))
    .filter(({ path }) => existsSync(join(root, path)));
  return `${parts.map(({ path }, i) => `import { ${basename(file, ".ts")} as part${i} } from "${path}";`).join("\n")}
    const parts = { ${parts.map(({ feature }, i) => `"${feature}": [part${i}]`).join(", ")} };
    export const loadParts = (_, features = Object.keys(parts).sort()) => features.flatMap((name) => parts[name] ?? []);`;
}

const featureParts: Plugin = {
  name: "feature-parts",
  setup(bundler): void {
    bundler.onResolve({ filter: /\/feature-parts\.ts$/ }, ({ importer }) => {
      const [, file] = /loadParts<\w+>\(\s*"(.+?)"/.exec(readFileSync(importer, "utf8")) ?? [];
      return { path: present(file, `the call of loadParts in ${importer}`), namespace: "parts" };
    });
    bundler.onLoad({ filter: /./, namespace: "parts" }, ({ path }) => ({
      contents: partsModule(path),
      resolveDir: root,
    }));
  },
};

const substitutions = (mutate: ((file: string, text: string) => string) | undefined): Plugin => ({
  name: "substitutions",
  setup(bundler): void {
    bundler.onResolve({ filter: /^file:/ }, ({ path }) => ({ path: fileURLToPath(path) }));
    bundler.onResolve({ filter: /^node:/ }, ({ path, importer }) => {
      const url = productionFile(importer) && replacedPackages[path];
      const file = url ? fileURLToPath(url) : standIn(path.slice("node:".length));
      return existsSync(file) ? { path: file } : undefined;
    });
    bundler.onResolve(
      { filter: endsInOneOf(Object.keys(replacedFiles)) },
      ({ path, importer, resolveDir }) => {
        const url =
          productionFile(importer) && replacedFiles[productionFile(resolve(resolveDir, path)) ?? ""];
        return url ? { path: fileURLToPath(url) } : undefined;
      },
    );
    bundler.onResolve({ filter: endsInOneOf(excludedFiles) }, ({ kind }) =>
      kind === "dynamic-import" ? { external: true } : undefined,
    );
    bundler.onLoad({ filter: /\.ts$/, namespace: "file" }, ({ path }) => {
      const file = productionFile(path);
      if (file === undefined) return undefined;
      const text = readFileSync(path, "utf8");
      return { contents: withSimulatedClock(file, mutate?.(file, text) ?? text), loader: "ts" };
    });
  },
});

/**
 * Returns a classic script, because Chromium starts no module worker in a page from `file://`. `entry` is a path from the
 * root, and exports nothing. `mutant` names a deliberate bug to build in.
 */
export async function bundleSimulation(entry: string, mutant?: string): Promise<Bundle> {
  const mutate =
    mutant === undefined ? undefined : (await import("../../lab/sim/mutants.ts")).mutatorFor(mutant);
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [entry],
    bundle: true,
    minify: true,
    format: "esm",
    // The function allows `await` at the top level of modules.
    banner: { js: '"use strict";(async()=>{' },
    footer: { js: "})().catch(reportError);" },
    define: { "import.meta.url": '"file:///bazaar/src/lib/module.ts"' },
    alias: { "node:events": "events" },
    inject: [standIn("globals")],
    plugins: [featureParts, substitutions(mutate)],
    metafile: true,
    write: false,
  });
  const packages = Object.keys(metafile.inputs).flatMap(
    (path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [],
  );
  return { script: present(outputFiles[0], entry).text, packages: [...new Set(packages)].sort() };
}
