/**
 * What the simulator replaces in production code. hooks.ts applies this as Node loads the modules, and
 * scripts/playground/simulation-bundle.ts as it bundles them for a browser. Replacements are given as URLs.
 */
import { posix } from "node:path";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/lib/module-url.ts";

/** The folders whose code runs inside the simulator: Bazaar's own source, and the published protocol. */
const simulatedFolders = ["../../src/", "../../published/"].map((folder) =>
  fileURLToPath(new URL(folder, import.meta.url)),
);
const replacementUrl = (name: string): string => moduleUrl(`./modules/${name}`, import.meta.url).href;

/** Replacements for imported packages. */
export const replacedPackages: Readonly<Record<string, string>> = {
  "node:net": replacementUrl("net.ts"),
  "node:http": replacementUrl("http.ts"),
  "node:crypto": replacementUrl("crypto.ts"),
  "node:timers/promises": replacementUrl("timers-promises.ts"),
  "node:fs/promises": replacementUrl("text-files.ts"),
  "node:util": replacementUrl("util.ts"),
};

/** Modules without time, randomness or I/O, which need no replacement. */
export const deterministicModules: ReadonlySet<string> = new Set([
  "node:assert/strict",
  "node:buffer",
  "node:events",
  "node:path",
  "node:test",
  "node:zlib",
]);

/**
 * Matches uses of randomness and time that the simulator does not replace, and that would make a run non-deterministic.
 */
const nondeterministicCallPattern = /\bMath\.random\(|\bAbortSignal\.timeout\(|\bhrtime\b/;

/** Production files that are replaced as a whole. */
export const replacedFiles: Readonly<Record<string, string>> = {
  "processes/frontend/pages/page-renderer.ts": replacementUrl("page-renderer.ts"),
  "replication/external/open-engine.ts": replacementUrl("engine.ts"),
  "replication/wal/node-files.ts": replacementUrl("replica-disk.ts"),
  "storage/sqlite/file/damage.ts": replacementUrl("replica-disk.ts"),
  "storage/sqlite/file/directory-lock.ts": replacementUrl("replica-disk.ts"),
  "storage/archive/shipping/start-archiver.ts": replacementUrl("archive.ts"),
  "storage/archive/objects/full-copy.ts": replacementUrl("archive.ts"),
  "storage/archive/objects/directory-objects.ts": replacementUrl("archive.ts"),
  "lib/random-pool.ts": replacementUrl("crypto.ts"),
  "lib/threads/start-thread.ts": replacementUrl("store-threads.ts"),
  "processes/frontend/connections/http-listener.ts": replacementUrl("http-listener.ts"),
  "api/services/access/verify-token.ts": replacementUrl("verify-token.ts"),
  "api/services/webhooks/address-guard.ts": replacementUrl("webhook-addresses.ts"),
  "api/services/webhooks/allowed-connection.ts": replacementUrl("webhook-addresses.ts"),
  "api/services/webhooks/receiver-pool.ts": replacementUrl("receiver-pool.ts"),
  "processes/frontend/cache/leased-reads.ts": replacementUrl("leased-reads.ts"),
  "replication/raft/step.ts": replacementUrl("raft-step.ts"),
  "market/core/apply.ts": replacementUrl("apply.ts"),
};

/** Production files that are imported on demand during a run. Loading them then would take real time. */
const preloadedFiles: ReadonlySet<string> = new Set(["api/services/webhooks/deliveries.ts"]);

const replacedGlobals = [
  "setTimeout",
  "clearTimeout",
  "setInterval",
  "clearInterval",
  "setImmediate",
  "performance",
  "Date",
] as const;

/** Returns a module's path relative to src/ or published/, or `undefined` if the module is in neither folder. */
export function productionPathOf(url: string | undefined): string | undefined {
  if (url === undefined || !url.startsWith("file:")) return undefined;
  const path = fileURLToPath(url);
  const folder = simulatedFolders.find((each) => path.startsWith(each));
  return folder && path.slice(folder.length).replace(/\.js$/, ".ts");
}

/**
 * Rewrites `await import()` of a simulated module as a static import, so that a seed gives the same run in Node and in
 * a browser. A dynamic import takes a different number of microtasks in Node than in a bundle, which would reorder
 * promises.
 */
function withStaticImports(file: string, text: string): string {
  const imports: string[] = [];
  const body = text.replace(/\bawait import\("([^"]+)"\)/g, (original, specifier: string) => {
    const path = posix.join(file, "..", specifier).replace(/\.js$/, ".ts");
    const url = preloadedFiles.has(path) ? specifier : (replacedPackages[specifier] ?? replacedFiles[path]);
    if (url === undefined) return original;
    const name = `simulatedModule${imports.length}`;
    imports.push(`import * as ${name} from "${url}"; `);
    return `await ${name}`;
  });
  return imports.join("") + body;
}

/** The production files that announce or adopt a version of the rules, each with its function of known-rules.ts. */
const knownRulesByFile: Readonly<Record<string, string>> = {
  "processes/catalog/feed-client.ts": "latestRules",
  "processes/frontend/backends/replicas.ts": "latestRules",
  "processes/replica/change-feed.ts": "latestRules",
  "processes/replica/main.ts": "foundingRules",
  "processes/replica/rules-upgrade.ts": "latestRules",
};

/** Rewrites the constant `latestRules` as a call, so that a process can act as an older release (known-rules.ts). */
function withKnownRules(file: string, text: string): string {
  const name = knownRulesByFile[file];
  if (name === undefined) return text;
  const [before = "", after] = text.split(/import \{ latestRules \} from "[^"]+";/);
  if (after === undefined) throw new Error(`${file} must import latestRules on a line of its own`);
  const body = after.replace(/\blatestRules\b/g, `${name}()`);
  return `${before}import { ${name} } from "${replacementUrl("known-rules.ts")}";${body}`;
}

/**
 * Rewrites a production file's source to import the simulated timers and clocks in place of the globals. The import
 * goes on the first line, so that line numbers do not change.
 */
export function withSimulatedClock(file: string, text: string): string {
  if (nondeterministicCallPattern.test(text))
    throw new Error(
      `${file} uses ${nondeterministicCallPattern.exec(text)?.[0]}, which would make simulations non-deterministic; use a source of time or randomness that the simulator controls`,
    );
  const taken = replacedGlobals.filter((name) => {
    const used = new RegExp(String.raw`\b${name}\b`).test(text);
    return used && !new RegExp(String.raw`import \{[^}]*\b${name}\b(?! as )`).test(text);
  });
  const body = withStaticImports(file, withKnownRules(file, text));
  return taken.length === 0
    ? body
    : `import { ${taken.join(", ")} } from "${replacementUrl("clock.ts")}"; ${body}`;
}
