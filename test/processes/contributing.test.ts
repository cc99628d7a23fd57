/** Pastes the example of "Add a feature" in CONTRIBUTING.md into a copy of the sources, and runs it. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { waitForExit } from "../../lab/harness/processes.ts";
import { root } from "../../scripts/check.ts";
import { registerCleanup, temporaryDirectory } from "./market.test-support.ts";
import { Terminal } from "./terminal.test-support.ts";

const featureImports = `
import { optional, record } from "../../lib/codec.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { reply } from "../../market/state/reply.ts";
import { putRow } from "../../market/state/transaction.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { table } from "../../market/tables/table.ts";
import { existingItemId, text } from "../../market/values/field-codecs.ts";
import { singleItemWork } from "../../market/values/work.ts";
`;

const apiImports = `
import { itemId } from "../../../lib/units.ts";
import { featureApi } from "../../http/feature-api.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route, submit } from "../../http/route.ts";
import { integerIn, text } from "../../http/schemas/fields.ts";
import { object } from "../../http/schemas/reader.ts";
import { data, reply, string } from "../../http/schemas/replies.ts";
`;

const guide = readFileSync(join(root, "CONTRIBUTING.md"), "utf8");
const [feature = "", api = ""] = Array.from(guide.matchAll(/^```ts\n([\s\S]*?)^```/gm), ([, code]) => code);

function pasteExample(copy: string): void {
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(copy, path)), { recursive: true });
    writeFileSync(join(copy, path), text);
  };
  const edit = (path: string, head: string, place: RegExp, added: string): void =>
    write(path, head + readFileSync(join(copy, path), "utf8").replace(place, `${added}$&`));
  write("src/features/notes/feature.ts", featureImports + feature);
  write("src/api/routes/notes/api.ts", apiImports + api);
  edit(
    "src/app/features.ts",
    'import { notes } from "../features/notes/feature.ts";',
    /^] as const/m,
    "notes",
  );
  edit("src/app/policies.ts", "", /found: \[]/, '"add-note": [],');
  edit("src/api/routes/index.ts", 'import { api as notes } from "./notes/api.ts";', /^];/m, "notes");
}

test("the example feature belongs to a version of the rules that is not released yet", () => {
  const released = JSON.parse(readFileSync(join(root, "test/frozen/rules.json"), "utf8")).length;
  const versions = Array.from(feature.matchAll(/since: (\d+)/g), ([, version]) => Number(version));
  assert.ok(versions.length > 0 && versions.every((version) => version > released), `${versions}`);
});

test("the example feature passes the type check, and stores a note", async (t) => {
  const copy = temporaryDirectory(t);
  for (const path of ["bin", "src", "package.json"])
    cpSync(join(root, path), join(copy, path), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  pasteExample(copy);

  const config = { extends: join(root, "tsconfig.json"), include: [], files: ["src/api/routes/index.ts"] };
  writeFileSync(join(copy, "tsconfig.json"), JSON.stringify(config));
  const tsc = join(root, "node_modules/typescript/bin/tsc");
  const checked = await waitForExit(spawn(process.execPath, [tsc, "--noEmit", "-p", copy]));
  assert.equal(checked.code, 0, checked.stdout);

  const terminal = new Terminal("empty");
  registerCleanup(t, () => terminal.close());
  const { url } = await terminal.startMarket(
    `exec '${process.execPath}' '${copy}/bin/bazaar.mjs' up --standalone --port 0 --console off`,
  );
  const body = JSON.stringify({ item: 1, text: "fragile" });
  const init = { method: "POST", headers: { "content-type": "application/json" }, body };
  const reply = await fetch(`${url}/notes`, init);
  assert.deepEqual(await reply.json(), { data: { text: "fragile" } });
});
