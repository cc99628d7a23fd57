import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../scripts/test-seed.ts";
import { BazaarClient } from "../../client/index.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { labelsPath, shopWithFormulas } from "./formula-shop.test-support.ts";

/** Reads CSV as RFC 4180 defines it. */
function readTable(text: string, separator: string): readonly (readonly string[])[] {
  const rows: string[][] = [[]];
  const cell = new RegExp(`(?:"((?:[^"]|"")*)"|([^"${separator}\r\n]*))(${separator}|\r\n)`, "gy");
  for (const [, quoted, plain = "", end] of text.replace(/^\ufeff/, "").matchAll(cell)) {
    rows.at(-1)?.push(quoted?.replaceAll('""', '"') ?? plain);
    if (end !== separator) rows.push([]);
  }
  assert.deepEqual(rows.pop(), []);
  return rows;
}

const isFormula = (cell: string): boolean => /^[\s"\p{Cc}]*[=+@-]6\*7/u.test(cell);

for (let seed = testSeed; seed < testSeed + byDepth(1, 2, 40); seed++)
  test(`no export has a formula, whichever separator reads it, and exports import again (seed ${seed})`, async (t) => {
    const { world, files, download, addresses } = await shopWithFormulas(t, seed, byDepth(12, 40));
    const client = new BazaarClient({ url: world.url });
    t.after(() => client.close());
    for (const { path, separator, text } of await files()) {
      const rows = readTable(text, separator);
      assert.ok(rows.length > addresses.length && rows.every((row) => row.length === rows[0]?.length), path);
      // With another separator, a quote is in the middle of a cell, where it protects nothing.
      const misread = [",", ";", "\t"]
        .filter((other) => other !== separator)
        .flatMap((other) => text.split(new RegExp(`[${other}\r\n]`)));
      assert.deepEqual([...rows.flat(), ...misread].filter(isFormula), [], path);
      if (path.startsWith("/stocks")) {
        const unchanged = { kind: "imported", added: 0, changed: 0, unchanged: rows.length - 1 };
        assert.partialDeepStrictEqual(await client.importItems(text), unchanged);
        assert.equal(await download(path), text);
      }
    }
    const [headings = [], ...rows] = readTable(await client.exportOrders({ shipping: true, raw: true }), ",");
    assert.deepEqual(
      rows.map((row) => row[headings.indexOf("metadata.address")]),
      addresses,
    );

    const tracking = headings.indexOf("tracking");
    const filled = readTable(await download(`${labelsPath}&decimal=comma`), ";").map((row, i) =>
      row.with(tracking, i === 0 ? "tracking" : `DHL ${i}`).map((cell) => `"${cell.replaceAll('"', '""')}"`),
    );
    const imported = await client.importParcels(filled.map((row) => row.join(";")).join("\r\n"));
    assert.equal(readTable(await download(labelsPath), ",").length, 1, JSON.stringify(imported));
  });
