import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type CodecValue, optional, record, string, varint } from "../../lib/codec.ts";
import { PackedRows, seedCustomerHashes } from "./packed-rows.ts";

const codec = record("a row", {
  position: varint(),
  id: varint(),
  text: string,
  customer: optional(1, string),
});
type Row = CodecValue<typeof codec>;

// Positions that differ only above 32 bits have the same hash.
const somePosition = fc.tuple(fc.nat(20), fc.nat(2)).map(([low, high]) => low + high * 2 ** 32);
const customers = ["ann@shop.example", "ANN@shop.example", "bob", "élodie"];
const someRow = fc.record(
  {
    position: somePosition,
    id: fc.constantFrom(0, 1, 7, 2 ** 32 - 1),
    text: fc.constantFrom("", "short", "long".repeat(1_500)),
    customer: fc.constantFrom(...customers),
  },
  { requiredKeys: ["position", "id", "text"], noNullPrototype: true },
);
const positionsOf = (rows: readonly Row[]) => rows.map(({ position }) => position).sort();

test("packed rows behave like a Map, and are found by id and by any spelling of their customer", async () => {
  const edits = fc.array(fc.oneof(someRow, someRow, somePosition, fc.constant("oldest" as const)), {
    maxLength: 200,
    size: "max",
  });
  await fc.assert(
    fc.property(edits, (all) => {
      const [packed, model] = [new PackedRows(codec, ({ id }) => id), new Map<number, Row>()];
      for (const edit of all) {
        const position =
          edit === "oldest"
            ? (packed.oldest?.position ?? 0)
            : typeof edit === "number"
              ? edit
              : edit.position;
        for (const rows of [packed, model])
          typeof edit === "object" ? rows.set(position, edit) : rows.delete(position);
        const rows = [...model.values()];
        assert.deepEqual(
          [packed.get(position), packed.size, packed.oldest],
          [model.get(position), rows.length, rows[0]],
        );
        assert.deepEqual(positionsOf(packed.withId(7)), positionsOf(rows.filter(({ id }) => id === 7)));
        assert.deepEqual(
          positionsOf(packed.candidatesFor("Ann@Shop.example")),
          positionsOf(rows.filter(({ customer }) => customer?.includes("@"))),
        );
      }
      assert.deepEqual([...packed.values()], [...model.values()]);
    }),
    { numRuns: 40 },
  );
});

test("a full queue decodes one row for each that it evicts, however many went before", () => {
  let decoded = 0;
  const packed = new PackedRows<Row>({
    ...codec,
    read(reader) {
      decoded++;
      return codec.read(reader);
    },
  });
  for (let position = 1; position <= 20_000; position++) {
    packed.set(position, { position, id: 0, text: "", customer: "bob" });
    if (packed.size > 1_000) packed.delete(packed.oldest?.position ?? assert.fail());
  }
  assert.deepEqual([decoded, packed.oldest?.position], [19_000, 19_001]);
});

test("each spelling of a name finds only its own row until it is erased, also after the seed has changed", (t) => {
  t.after(() => seedCustomerHashes(0));
  const packed = new PackedRows(codec);
  const rows = Array.from({ length: 512 }, (_, n) => {
    const letters = [..."annabelle"].map((letter, i) => (n & (1 << i) ? letter.toUpperCase() : letter));
    return { position: n + 1, id: 0, text: "", customer: `${letters.join("")}@shop.example` };
  });
  for (const row of rows) packed.set(row.position, row);
  seedCustomerHashes(7);
  assert.notEqual(new PackedRows(codec).idOfSpelling("bob"), packed.idOfSpelling("bob"));
  assert.equal(packed.candidatesFor("annabelle@shop.example").length, rows.length);
  for (const { customer, ...erased } of rows) {
    assert.deepEqual(packed.withId(packed.idOfSpelling(customer)), [{ ...erased, customer }]);
    packed.set(erased.position, erased);
    assert.deepEqual(packed.withId(packed.idOfSpelling(customer)), []);
  }
});
