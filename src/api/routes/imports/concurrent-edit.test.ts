/**
 * The law: an import that names its preview never overwrites a colleague's edit, at whatever point that edit comes. It
 * changes all its values or none, and an edit of another value does not stop it.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { idempotencyKeyId } from "../../../app/fixture.test-support.ts";
import { decodeCommand, decodeReply, encodeCommand } from "../../../app/schema.ts";
import type { ItemEdit } from "../../../features/items/edit-fields.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { importSuccessfully, postImport } from "./import.test-support.ts";

/** Each field stores a number `n`: as a file's cell, as a colleague's edit, and somewhere in the API's item. */
const fields: Record<string, { cell(n: number): string; edit(n: number): ItemEdit; key: string }> = {
  "price cents": { cell: String, edit: (priceMinor) => ({ priceMinor }), key: "priceMinor" },
  title: { cell: (n) => `T${n}`, edit: (n) => ({ texts: { title: `T${n}` } }), key: "title" },
  "max per order": { cell: String, edit: (maxPerOrder) => ({ terms: { maxPerOrder } }), key: "maxPerOrder" },
  product: { cell: (n) => `P${n}`, edit: (n) => ({ product: { name: `P${n}` } }), key: "product" },
  uses: {
    cell: (n) => `Clay=${n}`,
    edit: (units) => ({ uses: [{ item: { kind: "name", name: "Clay" }, units }] }),
    key: "uses",
  },
};

for (const [heading, field] of Object.entries(fields))
  test(`a colleague's edit survives at every point of an import of the column ${heading}`, async (t) => {
    const world = await startWorldForTest(t);
    const { market } = world;
    const random = seededRandom(testSeed + heading.length);
    await importSuccessfully(world, "name,price,quantity\nClay,1,9");

    // Each query and each command of the front-end is a point, before which the colleague may act.
    const [submit, rows] = [market.submit.bind(market), market.rows.bind(market)];
    let atPoint = (): void => {};
    // A timer sends acknowledgements, so counting them would skip a point now and then.
    const isTimed = (command: Uint8Array): boolean => decodeCommand(command).kind === "acknowledge";
    market.submit = (commands) => (commands.every(isTimed) ? undefined : atPoint()) ?? submit(commands);
    market.rows = (query, at) => atPoint() ?? rows(query, at);

    const columns = heading === "product" ? "column=product%3Dproduct&" : "";
    const withColumns = (query: string): string => `?${columns}${query}`;
    let serial = 0;
    /** Returns how the import and the edit have ended, or undefined if the import has fewer points. */
    async function race(point: number, other: typeof field): Promise<string | undefined> {
      const name = `Mug ${++serial}`;
      const [before = 0, imported = 0, edited = 0] = [10, 20, 30].map(
        (n) => n + integerBetween(random, 0, 9),
      );
      await importSuccessfully(world, `name,sku,price,quantity\n${name},M${serial},0.01,5`);
      const file = (n: number): string => `name,${heading},topic\n${name},${field.cell(n)},G${n}`;
      await importSuccessfully(world, file(before), withColumns("similar=new"));
      const { previewId } = (await postImport(world, file(imported), withColumns("dryRun=true"))).body
        .data as never;
      let [passed, isEdited] = [0, undefined as boolean | undefined];
      atPoint = () => {
        if (passed++ !== point) return;
        const [id, item] = [idempotencyKeyId(serial), { kind: "name", name }] as const;
        const { replies } = submit([encodeCommand({ kind: "edit-item", id, item, ...other.edit(edited) })]);
        isEdited = decodeReply(replies[0] as Uint8Array).kind !== "refused";
      };
      const { error } = (await postImport(world, file(imported), withColumns(`preview=${previewId}`))).body;
      atPoint = () => {};
      if (isEdited === undefined) return undefined;

      const item = (await world.get(`/stocks/${name}`)).body.data;
      const stored = (key: string): number =>
        Number(JSON.stringify(Reflect.get(item, key)).match(/\d+/g)?.at(-1));
      const context = `point ${point} with BAZAAR_TEST_SEED=${testSeed}: ${JSON.stringify(item)}`;
      const isContested = isEdited && other === field;
      assert.equal(stored("topic"), error ? before : imported, context);
      if (isEdited) assert.equal(stored(other.key), edited, context);
      if (!isContested) assert.deepEqual([error, stored(field.key)], [undefined, imported], context);
      return error?.reason ?? (isEdited ? "both" : "locked");
    }

    const others = Object.values(fields).filter((one) => one !== field);
    const outcomes = new Set<string>();
    for (let round = 0; round < byDepth(1, 1, 20); round++)
      for (let point = 0; ; point++) {
        const outcome = await race(point, field);
        if (outcome === undefined) break;
        outcomes.add(outcome);
        await race(point, others[integerBetween(random, 0, others.length - 1)] ?? field);
      }
    // The edit comes before the look-up, between the look-up and the first part, and after it.
    for (const outcome of ["file-refused", "item-edited", "locked"]) assert(outcomes.has(outcome), outcome);
  });
