/**
 * Enforces which folders of src/ (the product) and lab/ (the tools that test it) may import each other, by the table
 * below.
 *
 * dependency-cruiser reads the imports. It does not support TypeScript 7, which has no programmatic API, and without
 * a parser it skips all .ts files and reports success. So it uses swc, this check fails if any file was not read, and
 * layers.test.ts verifies every rule with violations.
 */
import { globSync } from "node:fs";
import type { IRegularForbiddenRuleType } from "dependency-cruiser";
import { cruise } from "dependency-cruiser";

interface Layer {
  /**
   * What the files of this layer may import besides each other: layers of this table, or prefixes of paths (such as
   * "market/definition"). A nested folder is a layer of its own if it has a row here.
   */
  readonly imports: readonly string[];
  /**
   * May import neither `node:` modules nor packages, so that pure decisions cannot use a clock, a disk or a socket. A name
   * allows one package.
   */
  readonly pure?: true | "preact";
}

/** The folders of a front-end. Each may import those before it. */
const frontendParts = [
  ...["common", "schemas", "http", "backends", "cache", "pages", "reads", "writes", "exports", "routes"],
  ...["dialects", "docs", "server"],
].map((name) => `frontend/${name}`);

const belowFrontend = [
  "features/schema",
  "reads/read-request",
  "threads",
  "spreadsheet",
  "market",
  "raft/lease-times",
  "wire",
  "base",
];

const frontendLayers: Readonly<Record<string, Layer>> = {
  ...Object.fromEntries(
    frontendParts.map((name, i) => [name, { imports: [...frontendParts.slice(0, i), ...belowFrontend] }]),
  ),
  "frontend/server": { imports: [...frontendParts.slice(0, -1), "features/index", ...belowFrontend] },
  frontend: { imports: [...frontendParts, ...belowFrontend] },
};

/** Names of folders in lab/ begin with `lab/`; those in src/ have no prefix. */
export const layers: Readonly<Record<string, Layer | "anything">> = {
  base: { imports: [], pure: true },
  market: { imports: ["base"], pure: true },
  // What each feature adds to the market. Processes import only the list and what follows from it.
  features: { imports: ["market", "base"], pure: true },
  // The programs of a feature's subcommands. NAME stands for any folder.
  "features/NAME/verbs": { imports: ["features", "supervisor/running-market", "spreadsheet", "base"] },
  // A feature's routes, which run in front-ends.
  "features/NAME/api": {
    imports: [
      ...frontendParts.slice(0, frontendParts.indexOf("frontend/dialects")),
      ...belowFrontend,
      "features",
    ],
  },
  raft: { imports: ["base"], pure: true },
  log: { imports: ["raft/lease-times", "base"] },
  "log/engine": { imports: ["log", "raft/lease-times", "wire/choose-port", "base"] },
  "log/embedded": { imports: ["log", "raft", "wire", "base"] },
  store: { imports: ["features/schema", "base", "market"] },
  threads: { imports: ["base"] },
  spreadsheet: { imports: ["threads", "market", "base"] },
  "store/sqlite": { imports: ["features/schema", "store", "threads", "base", "market"] },
  wire: { imports: ["features/operation", "base"] },
  reads: { imports: ["features/schema", "market", "wire", "base"] },
  // The archive's storage, and what order replicas write into it. backup/archive keeps it up, and restores it.
  archive: { imports: ["features/schema", "log", "wire", "base"] },
  order: {
    imports: [
      "archive",
      "features/schema",
      "reads",
      "log",
      "log/embedded",
      "log/engine",
      "raft/lease-times",
      "raft/raft-times",
      "store",
      "store/sqlite",
      "market",
      "wire",
      "base",
    ],
  },
  backup: {
    imports: [
      "features/schema",
      "archive",
      "order/copy",
      "order/entry-input",
      "log",
      "log/embedded",
      "log/engine",
      "store",
      "store/sqlite",
      "market",
      "wire",
      "base",
    ],
  },
  inspection: {
    imports: [
      "features/schema",
      "supervisor",
      "log/embedded",
      "store",
      "store/sqlite",
      "raft",
      "market",
      "wire",
      "base",
    ],
  },
  catalog: { imports: ["features/schema", "reads", "market", "wire", "base"] },
  ...frontendLayers,
  client: { imports: ["base"] },
  supervisor: {
    imports: [
      "wire",
      "base",
      "market/definition",
      "features/schema",
      "features/operation",
      "store/sqlite",
      "log/engine",
    ],
  },
  // The console: its server, the data that its page shows, and the page. The screens know neither Node nor a network.
  console: { imports: ["console/model", "inspection", "supervisor", "wire", "base"] },
  "console/model": {
    imports: ["inspection/order-history", "supervisor/timeline", "wire", "base"],
    pure: true,
  },
  "console/page": { imports: ["console/page/view", "console/model"], pure: "preact" },
  "console/page/view": {
    imports: ["console/model", "client/api.generated", "market/customer-key", "wire", "base"],
    pure: "preact",
  },
  // No row lists it, so nothing can import it.
  cli: "anything",
  // The unsafe published protocol for teaching, and the tests that show its errors.
  "lab/course": {
    imports: ["market/definition", "market/currency", "market/request-limits", "wire", "base"],
  },
  "lab/course/testing": { imports: ["lab/course", "lab/check", "market/definition", "wire", "base"] },
  "lab/shopper": { imports: ["client", "market/request-limits", "base", "lab/check/history"] },
  "lab/check": { imports: ["lab/features/parts", "base"] },
  // What each feature adds to the checkers, the simulator and the tests. A rule below keeps its model independent.
  "lab/features": "anything",
  "lab/harness": {
    imports: ["supervisor/control", "supervisor/logged-events", "supervisor/timeline", "wire", "base"],
  },
  "lab/torture": {
    imports: [
      "client",
      "lab/check",
      "lab/harness",
      "lab/shopper",
      "supervisor/timeline",
      "frontend/backends/decoding",
      "reads/read-request",
      "wire",
      "base",
    ],
  },
  "lab/rehearse": {
    imports: [
      "client",
      "lab/harness",
      "lab/shopper",
      "inspection",
      "supervisor",
      "store/sqlite/read-only-view",
      "base",
    ],
  },
  "lab/evaluate": { imports: ["lab/harness", "lab/shopper", "base"] },
  "lab/lessons": "anything",
  // Faults, shoppers and checkers behind the console's page.
  "lab/console": "anything",
  // The simulator runs all production code.
  "lab/sim": "anything",
};

/** Test files and their helpers: conformance suites, sample data, and child processes that are killed. */
const testFiles = String.raw`(\.test\.ts|\.test-support\.ts|/(conformance|sample|crash-child)\.ts|/testing/.*\.ts)$`;

/** The parts of lab/features that belong to the checkers. */
const modelFiles = String.raw`^lab/features/(parts|[^/]+/model[^/]*)\.ts$`;

const names = Object.keys(layers);

/** The path of a layer's folder, or the prefix of its files. */
const pathOf = (name: string): string => (name.startsWith("lab/") ? name : `src/${name}`);

/** A pattern for the files of a layer, without those of nested layers. */
function filesOf(name: string): string {
  const inner = names
    .filter((other) => other.startsWith(`${name}/`))
    .map((other) => `(?!${other.slice(name.length + 1)}/)`);
  return `^${pathOf(name)}/${inner.join("")}`.replaceAll("NAME", "[^/]+");
}

function importable(entry: string): string {
  return names.includes(entry) ? filesOf(entry) : `^${pathOf(entry)}`;
}

function layerRules(name: string, layer: Layer): IRegularForbiddenRuleType[] {
  const allowed = [filesOf(name), ...layer.imports.map(importable)];
  // Their tests start a whole front-end.
  const usesFrontend = name.startsWith("frontend") || name.endsWith("/api");
  const rules: IRegularForbiddenRuleType[] = [
    {
      name: `${name} imports only ${layer.imports.join(", ") || "itself"}`,
      severity: "error",
      from: { path: filesOf(name), pathNot: testFiles },
      to: { path: "^(src|lab)/", pathNot: allowed },
    },
    {
      name: `tests of ${name} import only that, and the features`,
      severity: "error",
      from: { path: `${filesOf(name)}.*${testFiles}` },
      to: {
        path: "^(src|lab)/",
        pathNot: [
          ...allowed,
          "^(src|lab)/features/",
          ...(usesFrontend ? ["^src/processes/frontend/", "^src/reads/item-queries"] : []),
        ],
      },
    },
  ];
  if (layer.pure) {
    rules.push({
      name: `${name} is pure`,
      severity: "error",
      from: { path: filesOf(name), pathNot: testFiles },
      to: { pathNot: layer.pure === true ? "^src/" : `^(src|node_modules/${layer.pure})/` },
    });
  }
  return rules;
}

const generalRules: readonly IRegularForbiddenRuleType[] = [
  {
    name: "no cycles",
    severity: "error",
    from: {},
    to: { circular: true },
  },
  {
    name: "what runs never imports tests",
    severity: "error",
    from: { path: "^(src|lab)/", pathNot: testFiles },
    to: { path: testFiles },
  },
  {
    name: "src and lab import nothing that is beside them",
    severity: "error",
    from: { path: "^(src|lab)/" },
    to: { path: "^(bench|bin|scripts|test)/" },
  },
  {
    // Types are allowed: the process reports the state of this log.
    name: "of an order replica only main.ts chooses the store, and only open-log.ts and format-replica.ts the log",
    severity: "error",
    from: {
      path: "^src/processes/replica/",
      pathNot: ["^src/processes/replica/(main|open-log|format-replica)\\.ts$", testFiles],
    },
    to: { path: "^src/(log/embedded|store/sqlite)/", dependencyTypesNot: ["type-only"] },
  },
  {
    // Subcommands are loaded only when they are used.
    name: "of the product only subcommands import the lab",
    severity: "error",
    from: { path: "^src/", pathNot: ["^src/cli/subcommands", testFiles] },
    to: { path: "^lab/" },
  },
  {
    // The checkers load these files by their names, so the row of lab/check does not cover them.
    name: "the models of features import only lab/check, base and each other",
    severity: "error",
    from: { path: modelFiles, pathNot: testFiles },
    to: { path: "^(src|lab)/", pathNot: [modelFiles, "^lab/check/", "^src/lib/"] },
  },
  {
    name: "what runs needs no development dependency",
    severity: "error",
    from: { path: "^(src|lab)/", pathNot: testFiles },
    to: { dependencyTypes: ["npm-dev"], dependencyTypesNot: ["type-only"] },
  },
  {
    name: "every import is found",
    severity: "error",
    from: {},
    to: { couldNotResolve: true },
  },
];

export interface LayerViolation {
  readonly rule: string;
  readonly from: string;
  readonly to: string;
}

export interface LayerReport {
  /** The number of files that were read. */
  readonly files: number;
  readonly violations: readonly LayerViolation[];
}

/** Check the imports of all files in src/ and lab/ under `root`. */
export async function checkLayers(root: string): Promise<LayerReport> {
  const forbidden = [...generalRules];
  for (const [name, layer] of Object.entries(layers)) {
    if (layer !== "anything") forbidden.push(...layerRules(name, layer));
  }
  const files = globSync("{src,lab}/**/*.ts", { cwd: root });
  const folders = [...new Set(files.map((file) => file.slice(0, file.indexOf("/"))))];
  const { output } = await cruise(folders, {
    baseDir: root,
    parser: "swc",
    doNotFollow: { path: "node_modules" },
    validate: true,
    skipAnalysisNotInRules: true,
    ruleSet: { forbidden },
  });
  if (typeof output === "string") throw new Error("dependency-cruiser answered with text");
  const violations: LayerViolation[] = output.summary.violations.map((violation) => ({
    rule: violation.rule.name,
    from: violation.from,
    to: violation.cycle?.map((step) => step.name).join(" → ") ?? violation.to,
  }));
  const read = new Set(output.modules.map((module) => module.source));
  for (const file of files) {
    if (!read.has(file)) violations.push({ rule: "every file is read", from: file, to: "" });
    if (!names.some((name) => file.startsWith(`${pathOf(name)}/`))) {
      violations.push({ rule: "every file belongs to a layer", from: file, to: "" });
    }
  }
  return { files: files.filter((file) => read.has(file)).length, violations };
}

if (import.meta.main) {
  const { files, violations } = await checkLayers(process.cwd());
  for (const { rule, from, to } of violations) console.log(`${rule}: ${from}${to && ` → ${to}`}`);
  console.log(`${files} files, ${violations.length} violations`);
  if (files === 0 || violations.length > 0) process.exitCode = 1;
}
