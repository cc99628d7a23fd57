/**
 * Enforces which folders of src/ (the product) and lab/ (the tools that test it) may import each other.
 *
 * dependency-cruiser reads the imports. It does not support TypeScript 7, which has no programmatic API, and without a
 * parser it skips all .ts files and reports success. There are three precautions against that: swc is the parser, this
 * check fails if any file was not read, and layers.test.ts verifies that every rule reports a deliberate violation.
 */
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { Visitor } from "@swc/core/Visitor.js";
import { cruise, type IModule } from "dependency-cruiser";

// swc parses `using`, but the visitor that dependency-cruiser extends throws at it, as a statement and in a loop's head.
for (const method of ["visitStatement", "visitPattern"]) {
  const visit = Reflect.get(Visitor.prototype, method);
  Reflect.set(Visitor.prototype, method, function (this: Visitor, node: { type: string; decls: [] }) {
    if (node.type !== "UsingDeclaration") return visit.call(this, node);
    this.visitVariableDeclarators(node.decls);
    return node;
  });
}

/**
 * For each of these folders, its subfolders from the lowest layer to the highest. A subfolder may import only those
 * listed before it.
 */
const layerOrderByFolder: Readonly<Record<string, readonly string[]>> = {
  src: [
    "lib",
    "client",
    "test-market",
    "market",
    "features",
    "app",
    "protocol",
    "health",
    "replication",
    "storage",
    "imports",
    "api",
    "ui",
    "processes",
    "recovery",
    "cli",
  ],
  "src/api": ["http", "services", "routes", "dialects", "openapi"],
  "src/recovery": ["plan", "sources", "carry-over", "survey", "report", "carry-out", "entrances"],
  "src/imports": ["findings", "cells", "read", "map", "interpret", "match", "plan"],
  "src/features": [
    "customers",
    "orders",
    "items",
    "imports",
    "holds",
    "access",
    "waiting-room",
    "waiting-lists",
    "webhooks",
  ],
};

interface Import {
  readonly from: string;
  /** The imported file's path from the repository root, or the name of a built-in Node module. */
  readonly to: string;
}

const sourceFilePattern = /^(src|published|lab)\//;
const testFilePattern = /\.test(-support)?\.tsx?$/;
const checkerFilePattern = /^lab\/(check\/|feature-parts\.ts$|features\/.*\/model[^/]*$)/;
/** Code for browsers. The build bundles it with Preact, which is therefore a development dependency. */
const browserCodePattern = /^(src\/ui\/(shared|console|office)|lab\/playground\/page)\//;
/** Folders of pure decision logic, which must not use a clock, a disk or a socket, even through an indirect import. */
const pureCodePattern = /^src\/(market|features|app|replication\/raft)\//;
/**
 * Matches the source folder of each kind of market process. console/ and inspection/ are left out: they are tools that
 * may import the supervisor.
 */
const processFolderPattern = /^src\/processes\/(catalog|frontend|replica|supervisor)\//;
/**
 * The only file in src/ that may refer to lab/. It loads the lab on demand, and statically imports only types from it.
 */
const labLoaderPath = "src/cli/programs/load-lab.ts";

/** What may import src/market/money/legacy and src/features/orders/legacy. */
const legacyImporters = [
  "market/money/legacy/",
  // These read older records.
  "market/money/book/(movements|book)\\.ts$",
  "api/routes/reports/read-cash-book\\.ts$",
  // These replay older commands, or repeat them after a restore.
  "features/orders/legacy/",
  "features/(orders/if-revision|customers/forget-customer)\\.ts$",
  "app/(features|carried-changes)\\.ts$",
];

/**
 * Import rules by name. Files that match a rule's first pattern may import only files that match one of its other
 * patterns. Tests are exempt.
 */
const restrictions: Readonly<Record<string, readonly [files: RegExp, ...allowed: RegExp[]]>> = {
  "checkers share no code with the product": [
    checkerFilePattern,
    checkerFilePattern,
    /^src\/lib\//,
    /^(?!src\/|published\/|lab\/)/,
  ],
  "the published protocol shares no logic with the product": [
    /^published\//,
    /^(?!src\/)/,
    /^src\/(lib|protocol|api\/dialects|market\/(definition|values))\//,
  ],
  "shoppers use only the public API": [
    /^lab\/shopper\//,
    /^(?!src\/)/,
    /^src\/(lib|client|market\/values)\//,
  ],
  "pages need only Preact": [browserCodePattern, sourceFilePattern, /^node_modules\/preact\//],
  "the model of the pages needs neither Node nor a package": [
    /^src\/(health|ui\/model)\//,
    sourceFilePattern,
  ],
  "replication does not know the market": [/^src\/replication\//, /^(?!src\/(market|features|app)\/)/],
  "Raft needs only lib": [/^src\/replication\/raft\//, /^(?!src\/)/, /^src\/(lib|replication\/raft)\//],
  "stores do not know the log or the network": [
    /^src\/storage\/(store|sqlite)\//,
    /^(?!src\/(protocol|replication)\/)/,
  ],
  "front-ends and catalogs reach the store and the log only through replicas": [
    /^src\/(api|processes\/(frontend|catalog))\//,
    /^(?!src\/(storage|replication)\/)/,
    /^src\/replication\/raft\/lease-times\.ts$/,
  ],
  "the protocol, storage, HTTP and processes know features only through app": [
    /^src\/(protocol|storage|api\/(http|dialects|openapi)|processes)\//,
    /^(?!src\/features\/)/,
  ],
  "only the readers of older records and the replay of older commands use what older releases inferred": [
    new RegExp(`^(?!src/(${legacyImporters.join("|")}))`),
    /^(?!src\/(market\/money|features\/orders)\/legacy\/)/,
  ],
  "only the refund allocator uses the debts that reversals left": [
    /^(?!src\/market\/money\/(refund-allocator\.ts$|reversal-debts\/))/,
    /^(?!src\/market\/money\/reversal-debts\/)/,
  ],
  "recovery is used only through its entrances": [
    /^(?!src\/recovery\/)/,
    /^(?!src\/recovery\/(?!entrances\/))/,
  ],
  "servers do not use the client": [/^src\/(?!(client|test-market|ui|cli)\/)/, /^(?!src\/client\/)/],
  "production code reaches the lab only through load-lab.ts": [/^src\//, /^(?!(lab|published)\/)/],
  "src and lab import nothing beside them": [sourceFilePattern, /^(?!(bench|bin|examples|scripts|test)\/)/],
};

/** Like `restrictions`, but types may be imported from anywhere. */
const valueImportRestrictions: typeof restrictions = {
  "only a replica's startup chooses its store and its log": [
    /^src\/processes\/replica\/(?!(main|open-log|format-replica)\.ts$)/,
    /^(?!src\/(replication\/embedded|storage\/sqlite)\/)/,
  ],
};

const formatViolation = (rule: string, { from, to }: Import): string => `${rule}: ${from} → ${to}`;

/**
 * Returns a function that computes the transitive closure of imports: the given files or folders, and everything that
 * they import directly or indirectly.
 */
function createImportClosure(imports: readonly Import[]): (starts: readonly string[]) => ReadonlySet<string> {
  const byImporter = Map.groupBy(imports, ({ from }) => from);
  return (starts) => {
    const reached = new Set(starts);
    for (const node of reached) for (const { to } of byImporter.get(node) ?? []) reached.add(to);
    return reached;
  };
}

/**
 * Returns the two sibling folders at which the paths of an import's two files diverge. For example, an import from
 * src/a/x/f.ts to src/b/g.ts gives src/a and src/b. Files directly in a folder count as its subfolder `*`.
 */
function crossedFolders({ from, to }: Import): Import | undefined {
  const [source = [], target = []] = [from, to].map((file) => file.split("/").with(-1, "*"));
  const depth = source.findIndex((name, i) => name !== target[i]) + 1;
  if (depth <= 1) return undefined;
  return { from: source.slice(0, depth).join("/"), to: target.slice(0, depth).join("/") };
}

/** Finds import cycles between folders, and reports one example import for each edge of a cycle. */
function* folderCycles(imports: readonly Import[]): Generator<string> {
  const steps = new Map<string, Import & { readonly example: Import }>();
  for (const example of imports) {
    const folders = crossedFolders(example);
    if (folders !== undefined) steps.set(`${folders.from} ${folders.to}`, { ...folders, example });
  }
  const reachedFrom = createImportClosure([...steps.values()]);
  for (const { from, to, example } of steps.values())
    if (reachedFrom([to]).has(from)) yield formatViolation("no cycles between folders", example);
}

function* layerOrderViolations(files: readonly string[], imports: readonly Import[]): Generator<string> {
  for (const [folder, names] of Object.entries(layerOrderByFolder)) {
    const rankOf = (file: string): number => names.findIndex((name) => file.startsWith(`${folder}/${name}/`));
    for (const file of files)
      if (file.startsWith(`${folder}/`) && rankOf(file) < 0)
        yield `every folder needs a rank in scripts/layers.ts: ${file}`;
    for (const each of imports)
      if (rankOf(each.from) >= 0 && rankOf(each.to) > rankOf(each.from))
        yield formatViolation(`a folder of ${folder} imports only lower ranks`, each);
  }
}

function* importViolations({ source: from, dependencies }: IModule): Generator<string> {
  const ownProcess = processFolderPattern.exec(from)?.[0];
  for (const { resolved: to, dependencyTypes, couldNotResolve, circular } of dependencies) {
    const isType = dependencyTypes.includes("type-only");
    if (couldNotResolve) yield formatViolation("every import is found", { from, to });
    if (circular) yield formatViolation("no cycles between files", { from, to });
    if (testFilePattern.test(from) || (from === labLoaderPath && isType)) continue;
    if (testFilePattern.test(to)) yield formatViolation("only tests import tests", { from, to });
    if (dependencyTypes.includes("npm-dev") && !isType && !browserCodePattern.test(from))
      yield formatViolation("only tests need development dependencies", { from, to });
    if (ownProcess !== undefined && to.startsWith("src/processes/") && !to.startsWith(ownProcess))
      yield formatViolation("processes do not import each other", { from, to });
    const rules = isType ? restrictions : { ...restrictions, ...valueImportRestrictions };
    for (const [rule, [files, ...allowed]] of Object.entries(rules))
      if (files.test(from) && !allowed.some((pattern) => pattern.test(to)))
        yield formatViolation(rule, { from, to });
  }
}

/**
 * Checks all files in src/ and lab/ under `root`. Returns one line per violation, starting with the name of the
 * violated rule.
 */
export async function checkLayers(root: string): Promise<readonly string[]> {
  const files = globSync("{src,published,lab}/**/*.{ts,tsx}", { cwd: root });
  const { output } = await cruise(globSync("{src,published,lab}", { cwd: root }), {
    baseDir: root,
    parser: "swc",
    doNotFollow: { path: "node_modules" },
    enhancedResolveOptions: { exportsFields: ["exports"], conditionNames: ["import", "node", "default"] },
    validate: true,
    skipAnalysisNotInRules: true,
    ruleSet: { forbidden: [{ from: {}, to: { circular: true } }] },
  });
  if (typeof output === "string")
    throw new Error(
      "expected a module graph from dependency-cruiser, but got a string; check the options passed to cruise()",
    );
  const modules = output.modules.filter(({ source }) => sourceFilePattern.test(source));
  const read = new Set(modules.map(({ source }) => source));
  const imports = modules
    .filter(({ source }) => !testFilePattern.test(source))
    .flatMap(({ source, dependencies }) =>
      dependencies.map(({ resolved }) => ({ from: source, to: resolved })),
    );
  const pureFiles = createImportClosure(imports)(files.filter((file) => pureCodePattern.test(file)));
  const impure = imports.filter(({ from, to }) => pureFiles.has(from) && !sourceFilePattern.test(to));
  return [
    ...files.filter((file) => !read.has(file)).map((file) => `every file is read: ${file}`),
    ...modules.flatMap((module) => [...importViolations(module)]),
    ...impure.map((each) => formatViolation("pure code needs neither Node nor a package", each)),
    ...layerOrderViolations(
      files.filter((file) => !testFilePattern.test(file)),
      imports,
    ),
    ...folderCycles(imports),
  ];
}

if (import.meta.main) {
  const violations = await checkLayers(dirname(import.meta.dirname));
  console.log([...violations, `${violations.length} violations`].join("\n"));
  if (violations.length > 0) process.exitCode = 1;
}
