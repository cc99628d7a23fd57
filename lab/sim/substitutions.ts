/**
 * What the simulator replaces in production code. hooks.ts applies this as Node loads the modules, and
 * scripts/playground/simulation-bundle.ts as it bundles them for a browser. Replacements are given as URLs.
 */
import { posix } from "node:path";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/lib/module-url.ts";

/** Folders with simulated code: the product, and the published protocol. */
const sources = ["../../src/", "../course/"].map((folder) => fileURLToPath(new URL(folder, import.meta.url)));
const own = (name: string): string => moduleUrl(`./modules/${name}`, import.meta.url).href;

/** Replacements for imported packages. */
export const replacedPackages: Readonly<Record<string, string>> = {
  "node:net": own("net.ts"),
  "node:http": own("http.ts"),
  "node:crypto": own("crypto.ts"),
  "node:timers/promises": own("timers-promises.ts"),
  "node:fs/promises": own("fs-promises.ts"),
};

/** Modules without time, randomness or I/O, which need no replacement. */
export const timeless: ReadonlySet<string> = new Set([
  "node:assert/strict",
  "node:buffer",
  "node:events",
  "node:path",
  "node:test",
  "node:zlib",
]);

/** Code that would bypass the simulation. */
const escapes = /\bMath\.random\(|\bAbortSignal\.timeout\(|\bhrtime\b/;

/** Production files that are replaced as a whole. */
export const replacedFiles: Readonly<Record<string, string>> = {
  "processes/frontend/pages/page-renderer.ts": own("page-renderer.ts"),
  "replication/external/open-engine.ts": own("engine.ts"),
  "replication/wal/node-files.ts": own("replica-disk.ts"),
  "storage/sqlite/file/damage.ts": own("replica-disk.ts"),
  "storage/sqlite/file/directory-lock.ts": own("replica-disk.ts"),
  "lib/threads/start-thread.ts": own("store-threads.ts"),
  "processes/frontend/connections/http-listener.ts": own("http-listener.ts"),
  "api/routes/access/verify-token.ts": own("verify-token.ts"),
  "processes/frontend/cache/leased-reads.ts": own("leased-reads.ts"),
  "market/core/apply.ts": own("apply.ts"),
};

const globals = [
  "setTimeout",
  "clearTimeout",
  "setInterval",
  "clearInterval",
  "setImmediate",
  "performance",
  "Date",
] as const;

/** The path of a production source file within its folder; `undefined` for any other module. */
export function production(url: string | undefined): string | undefined {
  if (url === undefined || !url.startsWith("file:")) return undefined;
  const path = fileURLToPath(url);
  const folder = sources.find((each) => path.startsWith(each));
  return folder && path.slice(folder.length).replace(/\.js$/, ".ts");
}

/**
 * Makes dynamic imports of replaced modules static. Node's loader and a bundle need different numbers of microtasks for
 * `import()`. That would reorder the promises within an event, and give a seed another history in a browser.
 */
function withStaticImports(file: string, text: string): string {
  const imports: string[] = [];
  const body = text.replace(/\bawait import\("([^"]+)"\)/g, (original, specifier: string) => {
    const path = posix.join(file, "..", specifier).replace(/\.js$/, ".ts");
    const url = replacedPackages[specifier] ?? replacedFiles[path];
    if (url === undefined) return original;
    const name = `simulatedModule${imports.length}`;
    imports.push(`import * as ${name} from "${url}"; `);
    return `await ${name}`;
  });
  return imports.join("") + body;
}

/** Gives a production file the simulated clock. The import goes on the first line, so that line numbers do not change. */
export function simulated(file: string, text: string): string {
  if (escapes.test(text))
    throw new Error(`${file} uses ${escapes.exec(text)?.[0]}, which the simulator does not replace`);
  const taken = globals.filter((name) => {
    const used = new RegExp(String.raw`\b${name}\b`).test(text);
    return used && !new RegExp(String.raw`import \{[^}]*\b${name}\b`).test(text);
  });
  const body = withStaticImports(file, text);
  return taken.length === 0 ? body : `import { ${taken.join(", ")} } from "${own("clock.ts")}"; ${body}`;
}
