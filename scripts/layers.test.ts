import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { test } from "node:test";
import { checkLayers } from "./layers.ts";

/** Writes the given files into a temporary project, runs the layer check on it, and returns the violations. */
async function findLayerViolations(tree: Readonly<Record<string, string>>): Promise<readonly string[]> {
  const root = mkdtempSync(join(tmpdir(), "bazaar-layers-"));
  try {
    const packages = {
      "package.json": JSON.stringify({ dependencies: { sold: "1" }, devDependencies: { tool: "1" } }),
      "node_modules/sold/index.js": "",
      "node_modules/tool/index.js": "",
    };
    for (const [path, text] of Object.entries({ ...packages, ...tree })) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    return await checkLayers(root);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

/**
 * Returns the layering rules that a chain of imports violates. In the chain "a → b → c", each file imports the next.
 */
async function rulesBrokenBy(chain: string): Promise<readonly string[]> {
  const tree: Record<string, string> = {};
  const names = chain.split(" → ");
  for (const [i, name] of names.entries()) {
    const next = names[i + 1];
    const specifier = next?.includes("/") ? `./${relative(dirname(name), next)}` : next;
    if (name.includes("/")) tree[name] ??= specifier === undefined ? "" : `import "${specifier}";`;
  }
  return [...new Set((await findLayerViolations(tree)).map((line) => line.slice(0, line.indexOf(":"))))];
}

const violatingImportsByRule: Readonly<Record<string, readonly string[]>> = {
  "a folder of src/features imports only lower ranks": ["src/features/orders/a.ts → src/features/holds/a.ts"],
  "a folder of src/api imports only lower ranks": ["src/api/services/a.ts → src/api/routes/a.ts"],
  "every folder needs a rank in scripts/layers.ts": ["src/misc/a.ts", "src/features/misc/a.ts"],
  "no cycles between files": ["src/lib/a.ts → src/lib/b.ts → src/lib/a.ts"],
  "no cycles between folders": [
    "src/ui/x/a.ts → src/ui/x/y/a.ts → src/ui/x/b.ts",
    "lab/x/a.ts → lab/y/a.ts → lab/z/deep/a.tsx → lab/x/b.ts",
  ],
  "pure code needs neither Node nor a package": [
    "src/market/a.ts → sold",
    "src/replication/raft/a.ts → node:fs",
    "src/features/holds/a.ts → src/lib/a.ts → node:fs",
  ],
  "checkers share no code with the product": [
    "lab/check/a.ts → src/market/a.ts",
    "lab/feature-parts.ts → src/app/a.ts",
    "lab/features/items/locations/model-stock.ts → lab/features/items/simulation.ts",
  ],
  "the published protocol shares no logic with the product": ["published/a.ts → src/market/core/a.ts"],
  "shoppers use only the public API": ["lab/shopper/a.ts → src/storage/a.ts"],
  "pages need only Preact": ["src/ui/office/a.tsx → node:fs"],
  "the model of the pages needs neither Node nor a package": ["src/ui/model/a.ts → sold"],
  "replication does not know the market": ["src/replication/a.ts → src/market/a.ts"],
  "Raft needs only lib": ["src/replication/raft/a.ts → src/protocol/a.ts"],
  "stores do not know the log or the network": ["src/storage/sqlite/a.ts → src/replication/log/a.ts"],
  "front-ends and catalogs reach the store and the log only through replicas": [
    "src/api/routes/a.ts → src/storage/sqlite/a.ts",
    "src/processes/catalog/a.ts → src/replication/raft/a.ts",
  ],
  "the protocol, storage, HTTP and processes know features only through app": [
    "src/storage/a.ts → src/features/holds/a.ts",
    "src/api/http/a.ts → src/features/holds/a.ts",
  ],
  "only the refund allocator uses the debts that reversals left": [
    "src/market/money/a.ts → src/market/money/reversal-debts/a.ts",
  ],
  "only the readers of older records and the replay of older commands use what older releases inferred": [
    "src/market/money/a.ts → src/market/money/legacy/a.ts",
  ],
  "recovery is used only through its entrances": ["src/cli/a.ts → src/recovery/plan/a.ts"],
  "servers do not use the client": ["src/market/a.ts → src/client/a.ts"],
  "processes do not import each other": ["src/processes/frontend/a.ts → src/processes/replica/a.ts"],
  "production code reaches the lab only through load-lab.ts": [
    "src/cli/subcommands/a.ts → lab/cli/entry.ts",
    "src/cli/programs/load-lab.ts → lab/cli/entry.ts",
  ],
  "src and lab import nothing beside them": ["lab/a.ts → scripts/a.ts"],
  "only a replica's startup chooses its store and its log": [
    "src/processes/replica/a.ts → src/storage/sqlite/a.ts",
  ],
  "only tests import tests": ["src/lib/a.ts → src/lib/a.test.ts", "lab/a.ts → lab/a.test-support.ts"],
  "only tests need development dependencies": ["src/cli/a.ts → tool"],
  "every import is found": ["src/cli/a.test.ts → absent"],
};

for (const [rule, chains] of Object.entries(violatingImportsByRule))
  test(`the layer check reports an import that breaks the rule: ${rule}`, async () => {
    for (const chain of chains) assert.deepEqual(await rulesBrokenBy(chain), [rule], chain);
  });

test("the layer check reports an import cycle between two features", async () => {
  assert.deepEqual(
    await rulesBrokenBy("src/features/holds/a.ts → src/features/orders/a.ts → src/features/holds/b.ts"),
    ["a folder of src/features imports only lower ranks", "no cycles between folders"],
  );
});

test("the layer check lets tests import from higher layers", async () => {
  assert.deepEqual(
    await rulesBrokenBy("src/market/a.test.ts → lab/sim/a.ts → src/storage/a.ts → src/market/a.ts"),
    [],
  );
});

test("the layer check reports an import from a higher layer in any syntax: type imports, re-exports and dynamic imports", async () => {
  const tree = {
    "src/ui/value.ts": 'import { t } from "../cli/a.ts";',
    "src/ui/type.ts": 'import type { T } from "../cli/a.ts";',
    "src/ui/inline-type.ts": 'import { type T } from "../cli/a.ts";',
    "src/ui/reexport.ts": 'export { t } from "../cli/a.ts";',
    "src/ui/type-reexport.ts": 'export type { T } from "../cli/a.ts";',
    "src/ui/all-reexport.ts": 'export * from "../cli/a.ts";',
    "src/ui/dynamic.ts": 'class Late { async #load(): Promise<void> { await import("../cli/a.ts"); } }',
    "src/ui/view.tsx": 'import type { T } from "../cli/a.ts";\nexport const view = (t: T) => <p>{t}</p>;',
  };
  assert.deepEqual(
    new Set(await findLayerViolations({ ...tree, "src/cli/a.ts": "" })),
    new Set(
      Object.keys(tree).map((file) => `a folder of src imports only lower ranks: ${file} → src/cli/a.ts`),
    ),
  );
});

test("imports are found in and after `using` declarations", async () => {
  const uses = [
    'using file = await import("../ui/a.ts");',
    'await using file = open(); await import("../ui/a.ts");',
    'for (using file of await import("../ui/a.ts")) file.read();',
  ];
  for (const text of uses)
    assert.deepEqual(await findLayerViolations({ "src/lib/a.ts": text, "src/ui/a.ts": "" }), [
      "a folder of src imports only lower ranks: src/lib/a.ts → src/ui/a.ts",
    ]);
});
