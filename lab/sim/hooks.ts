/**
 * A module loader hook, loaded before anything else (`node --import`). It puts production modules into the simulated
 * world.
 *
 * The source files are those of production; only their access to the outside changes. Global timers and clocks come
 * from modules/clock.ts, and `node:net`, `node:http`, the disk and others from the files in `modules`. Production code does
 * not know about this. A *mutant* (mutants.ts) changes one line of one file in the same way.
 */
import { isBuiltin, registerHooks } from "node:module";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/lib/module-url.ts";

const mutant = process.env.BAZAAR_SIM_MUTANT;
/** Loaded on demand: an installed package contains no mutants. */
const mutate = mutant === undefined ? undefined : (await import("./mutants.ts")).mutation(mutant);

/** Folders with simulated code: the product, and the published protocol. */
const sources = ["../../src/", "../course/"].map((folder) => fileURLToPath(new URL(folder, import.meta.url)));
const own = (name: string): string => moduleUrl(`./modules/${name}`, import.meta.url).href;
const format = import.meta.url.endsWith(".ts") ? "module-typescript" : "module";

/** Replacements for imported packages. */
const instead: Readonly<Record<string, string>> = {
  "node:net": own("net.ts"),
  "node:http": own("http.ts"),
  "node:crypto": own("crypto.ts"),
  "node:timers/promises": own("timers-promises.ts"),
  "node:fs/promises": own("fs-promises.ts"),
};

/** Modules without time, randomness or I/O, which need no replacement. */
const timeless: ReadonlySet<string> = new Set([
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
const replaced: Readonly<Record<string, string>> = {
  "processes/frontend/pages/page-renderer.ts": own("page-renderer.ts"),
  "replication/external/open-engine.ts": own("engine.ts"),
  "replication/wal/node-files.ts": own("replica-disk.ts"),
  "storage/sqlite/file/damage.ts": own("replica-disk.ts"),
  "storage/sqlite/file/directory-lock.ts": own("replica-disk.ts"),
  "lib/threads/start-thread.ts": own("store-threads.ts"),
  "processes/frontend/connections/http-listener.ts": own("http-listener.ts"),
  "api/routes/access/verify-token.ts": own("verify-token.ts"),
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
function production(url: string | undefined): string | undefined {
  if (url === undefined || !url.startsWith("file:")) return undefined;
  const path = fileURLToPath(url);
  const folder = sources.find((each) => path.startsWith(each));
  return folder && path.slice(folder.length).replace(/\.js$/, ".ts");
}

/** The import goes on the first line, so that line numbers do not change. */
function simulated(text: string): string {
  const taken = globals.filter((name) => {
    const used = new RegExp(String.raw`\b${name}\b`).test(text);
    return used && !new RegExp(String.raw`import \{[^}]*\b${name}\b`).test(text);
  });
  return taken.length === 0 ? text : `import { ${taken.join(", ")} } from "${own("clock.ts")}"; ${text}`;
}

registerHooks({
  resolve(specifier, context, next) {
    if (production(context.parentURL) === undefined) return next(specifier, context);
    const other = instead[specifier];
    if (other !== undefined) return { url: other, format, shortCircuit: true };
    if (isBuiltin(specifier) && !timeless.has(specifier)) {
      throw new Error(`${context.parentURL} imports ${specifier}, which the simulator does not replace`);
    }
    const resolved = next(specifier, context);
    const file = production(resolved.url);
    const url = file === undefined ? undefined : replaced[file];
    return url === undefined ? resolved : { url, format, shortCircuit: true };
  },
  load(url, context, next) {
    const file = production(url);
    const loaded = next(url, context);
    if (file === undefined || loaded.source === undefined || loaded.source === null) return loaded;
    const text = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source);
    if (escapes.test(text))
      throw new Error(`${file} uses ${escapes.exec(text)?.[0]}, which the simulator does not replace`);
    return { ...loaded, source: simulated(mutate?.(file, text) ?? text) };
  },
});
