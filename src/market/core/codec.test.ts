import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import {
  at,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
} from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import {
  decodeBatch,
  decodeCommand,
  decodeReply,
  encodeBatch,
  encodeCommand,
  encodeReply,
  latestRules,
  schema,
} from "../../app/schema.ts";
import { holdRow, holdsTable } from "../../features/holds/tables.ts";
import { stagedPartsTable } from "../../features/imports/tables.ts";
import { webhookRow, webhooksTable } from "../../features/webhooks/tables.ts";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { equalHash } from "../../lib/hash128.ts";
import { orderNumber, position } from "../../lib/units.ts";
import { builtinMarkets } from "../definition/builtin-markets.ts";
import { definitionHash } from "../definition/definition-codec.ts";
import { cancellationRow, itemsTable, orderRow, orderStateRow } from "../tables/rows.ts";

const someCommands = fc.array(someCommand, { minLength: 1, maxLength: 40 });
const bootstrapGoods: Command = { kind: "found", rules: latestRules, definition: goods };

function encodeAndDecode<T>(
  row: T,
  write: (writer: ByteWriter, row: T) => void,
  read: (reader: ByteReader) => T,
): T {
  const writer = new ByteWriter(4);
  write(writer, row);
  const reader = new ByteReader(writer.finish());
  const copy = read(reader);
  reader.end();
  return copy;
}

/** Calls `decode`, and returns whether it threw a `DecodeError`. Any other error fails the test. */
function throwsDecodeError(decode: () => unknown): boolean {
  try {
    decode();
    return false;
  } catch (error) {
    assert.ok(error instanceof DecodeError, String(error));
    return true;
  }
}

test("a batch of commands is the same after encoding and decoding", async () => {
  await fc.assert(
    fc.property(someCommands, fc.maxSafeNat(), (list, when) => {
      const batch = { at: when, commands: [bootstrapGoods, ...list] };
      assert.deepEqual(decodeBatch(encodeBatch(when, batch.commands.map(encodeCommand))), batch);
    }),
  );
});

test("replies and rows of every kind are the same after encoding and decoding", async () => {
  const kinds = new Set<string>();
  await fc.assert(
    fc.property(someCommands, (list) => {
      const shop = openShop();
      // Add one cancellation that succeeds. Most randomly generated ones refer to no existing order.
      const first = order(requestIdInSession(40), "buy", named("Rope", 1));
      const cancel: Command = { kind: "cancel", id: requestIdInSession(41), order: orderNumber(0) };
      const second = order(requestIdInSession(48), "buy", named("Rope", 1));
      const giveBack: Command = {
        kind: "return-units",
        id: requestIdInSession(49),
        order: orderNumber(1),
        lines: [{ line: 0, quantity: 1 }],
        restock: true,
      };
      // Add one `add-item` command that succeeds. Most randomly generated ones are refused, because the name is taken.
      const item = { name: "Never drawn", priceMinor: 1, quantity: 1 };
      const add: Command = { kind: "add-item", id: requestIdInSession(42), item };
      const change: Command = {
        kind: "change-item",
        id: requestIdInSession(43),
        item: named("Rope", 1).item,
        priceMinor: 7,
      };
      // Add one hold that succeeds. Most randomly generated ones are too large.
      const hold: Command = {
        kind: "hold",
        id: requestIdInSession(44),
        shape: "single",
        lines: [named("Rope", 1)],
        hold: [1, 2, 3, 4],
        ...{ ticks: 1, ticksMax: 1, unitsMax: 1 },
      };
      const part = stageImportCommand(requestIdInSession(45), 0, [{ kind: "add-item", item }]);
      const url = "https://shop.example/";
      const webhooks: readonly Command[] = [
        { kind: "add-webhook", id: requestIdInSession(46), url },
        { kind: "resume-webhook", id: requestIdInSession(47), webhook: position(11) },
      ];
      const all = [first, second, cancel, giveBack, add, change, hold, part, ...webhooks, ...list, ...list];
      for (const reply of shop.run(all).replies) {
        kinds.add(reply.kind);
        assert.deepEqual(decodeReply(encodeReply(reply)), reply);
      }
      for (const item of shop.rowsOf(itemsTable).values())
        assert.deepEqual(encodeAndDecode(item, itemsTable.row.write, itemsTable.row.read), item);
      for (const row of shop.orders)
        assert.deepEqual(encodeAndDecode(row, orderRow.write, orderRow.read), row);
      for (const row of shop.cancellations) {
        assert.deepEqual(encodeAndDecode(row, cancellationRow.write, cancellationRow.read), row);
        const state = shop.orderState(row.order);
        assert.deepEqual(encodeAndDecode(state, orderStateRow.write, orderStateRow.read), state);
      }
      for (const row of shop.rowsOf(holdsTable).values())
        assert.deepEqual(encodeAndDecode(row, holdRow.write, holdRow.read), row);
      for (const row of shop.rowsOf(stagedPartsTable).values())
        assert.deepEqual(encodeAndDecode(row, stagedPartsTable.row.write, stagedPartsTable.row.read), row);
      for (const row of shop.rowsOf(webhooksTable).values())
        assert.deepEqual(encodeAndDecode(row, webhookRow.write, webhookRow.read), row);
      for (const row of shop.journal)
        assert.deepEqual(encodeAndDecode(row, schema.journalRow.write, schema.journalRow.read), row);
      for (const answer of shop.repliesByKey) {
        assert.deepEqual(encodeAndDecode(answer, schema.answer.write, schema.answer.read), answer);
      }
    }),
  );
  assert.ok(kinds.size >= 17, [...kinds].join());
});

test("encoding and decoding a refusal does not reorder its fields", () => {
  const refusal = { reason: "item-not-found", line: 0, item: "Nix" } as const;
  const reply = { kind: "refused", position: position(1), refusal } as const;
  assert.equal(JSON.stringify(decodeReply(encodeReply(reply))), JSON.stringify(reply));
});

test("every built-in market is the same after encoding and decoding, and has its own hash", () => {
  const hashes = new Set<string>();
  for (const definition of builtinMarkets.values()) {
    const command: Command = { kind: "found", rules: latestRules, definition };
    assert.deepEqual(decodeCommand(encodeCommand(command)), command);
    hashes.add(definitionHash(definition).join());
  }
  assert.equal(hashes.size, builtinMarkets.size);
});

test("decoding random bytes throws nothing but DecodeError", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      throwsDecodeError(() => decodeBatch(bytes));
      throwsDecodeError(() => decodeBatch(Uint8Array.of(2, ...bytes)));
      throwsDecodeError(() => decodeReply(bytes));
      throwsDecodeError(() => decodeCommand(bytes));
    }),
    { numRuns: byDepth(200, 200, 2_000) },
  );
});

test("a log entry with a flipped bit either fails to decode or can be applied without throwing", async () => {
  await fc.assert(
    fc.property(someCommands, fc.nat(), fc.integer({ min: 0, max: 7 }), (list, where, bit) => {
      const bytes = encodeBatch(at, list.map(encodeCommand));
      bytes[where % bytes.length] = (bytes[where % bytes.length] ?? 0) ^ (1 << bit);
      let batch: ReturnType<typeof decodeBatch> | undefined;
      if (throwsDecodeError(() => (batch = decodeBatch(bytes))) || batch === undefined) return;
      if (batch.commands.some((command) => command.kind === "found")) return;
      openShop().run(batch.commands);
    }),
    { numRuns: byDepth(100, 100, 1_000) },
  );
});

test("decoding damaged or truncated replies throws nothing but DecodeError", async () => {
  await fc.assert(
    fc.property(someCommands, fc.nat(), fc.integer({ min: 0, max: 7 }), (list, where, bit) => {
      for (const reply of openShop().run(list).replies) {
        const bytes = encodeReply(reply);
        assert.ok(throwsDecodeError(() => decodeReply(bytes.subarray(0, where % bytes.length))));
        bytes[where % bytes.length] = (bytes[where % bytes.length] ?? 0) ^ (1 << bit);
        throwsDecodeError(() => decodeReply(bytes));
      }
    }),
  );
});

const tick = [6];
for (const [what, bytes] of [
  ["no bytes", []],
  ["an unknown format version", [3, 0, 0]],
  ["an unknown command", [2, 0, 1, 99]],
  ["an extra byte", [2, 0, 1, ...tick, 0]],
  ["a missing command", [2, 0, 2, ...tick]],
  ["more commands than bytes", [2, 0, 200, 1, ...tick]],
  ["an order without lines", [2, 0, 1, 1, 0, 0, 0, 2, 0]],
  ["a quantity of 0", [2, 0, 1, 1, 0, 1, 1, 1, 0, 0, 2, 0]],
  ["two lines in a single-line order", [2, 0, 1, 1, 0, 2, 1, 1, 1, 1, 1, 1, 0, 2, 0]],
  ["unknown flags of an order", [2, 0, 1, 1, 16, 1, 1, 1, 1, 0, 2, 0]],
  ["unknown flags of a change", [2, 0, 1, 7, 65, 1, 0, 2, 0]],
  ["a sign but no stock change", [2, 0, 1, 7, 9, 1, 0, 2, 0]],
  ["a stock change of minus zero", [2, 0, 1, 7, 13, 1, 0, 0, 2, 0]],
  ["a title with a control character", [2, 0, 1, 7, 17, 1, 1, 7, 0, 2, 0]],
  ["an unknown kind of request id", [2, 0, 1, 1, 0, 1, 1, 1, 1, 9, 2, 0]],
  ["an open sequence at the acknowledged bound", [2, 0, 1, 5, 2, 3, 1, 3]],
  ["open sequences that do not ascend", [2, 0, 1, 5, 2, 9, 2, 3, 3]],
] as const) {
  test(`decoding a log entry with ${what} throws DecodeError`, () => {
    assert.ok(throwsDecodeError(() => decodeBatch(Uint8Array.from(bytes))));
  });
}

for (const [what, command] of [
  [
    "an empty name of an item",
    { ...bootstrapGoods, definition: { ...goods, items: [{ name: "", priceMinor: 1, quantity: 1 }] } },
  ],
  ["a name of 129 code points", order(requestIdInSession(0), "buy", named("x".repeat(129), 1))],
  ["a quantity beyond the bound", order(requestIdInSession(0), "buy", named("Lamp", 1_000_001))],
  [
    "a restock beyond maxQuantity",
    {
      ...bootstrapGoods,
      definition: { ...goods, maxQuantity: 60, restock: { everyTicks: 1, when: 0, to: 61 } },
    },
  ],
  [
    "a price beyond the bound",
    { kind: "add-item", id: idempotencyKeyId(1), item: { name: "K", priceMinor: 1e12 + 1, quantity: 0 } },
  ],
] as const) {
  test(`decoding a command with ${what} throws DecodeError`, () => {
    assert.ok(throwsDecodeError(() => decodeCommand(encodeCommand(command))));
  });
}

test("an item name of 128 emoji decodes, because the length limit counts code points", () => {
  const command = order(requestIdInSession(0), "buy", named("😀".repeat(128), 1));
  assert.deepEqual(decodeCommand(encodeCommand(command)), command);
});

test("decoding accepts item names that would be rejected as new names, so that old logs stay readable", () => {
  // This name is not in Unicode NFC. It must still decode, because a name that was in NFC when it was logged may not be
  // under a later Unicode version.
  const item = { name: "A\u0308pfel ", title: "fo\u200bx", topic: "..", priceMinor: 1, quantity: 1 };
  for (const command of [
    { ...bootstrapGoods, definition: { ...goods, name: "A\u0308", currency: "EUE", items: [item] } },
    { kind: "add-item", id: idempotencyKeyId(1), item },
    {
      kind: "change-item",
      id: idempotencyKeyId(1),
      item: { kind: "name", name: item.name },
      title: item.name,
    },
  ] as const)
    assert.deepEqual(decodeCommand(encodeCommand(command)), command);
});

test("decoding throws DecodeError if a reply of the kind `replayed` is nested inside another one", () => {
  const shop = openShop();
  const command = order(idempotencyKeyId(1), "buy", named("Nix", 1));
  shop.runOne(command);
  const bytes = encodeReply(shop.runOne(command));
  // Find the byte that holds the kind of the inner reply. Before it come the outer kind and position (2 bytes), the
  // request id (17), the body's hash (16), and a tick and a position (2).
  const outcome = 2 + 17 + 16 + 2;
  assert.equal(bytes[outcome], 3);
  bytes[outcome] = 4;
  assert.ok(throwsDecodeError(() => decodeReply(bytes)));
});

test("the hash of an order command depends on the order's contents, but not on its request id", () => {
  const command = order(requestIdInSession(0), "buy", named("Lamp", 1));
  assert.ok(equalHash(schema.bodyHash(command), schema.bodyHash({ ...command, id: idempotencyKeyId(5) })));
  const others = [
    order(requestIdInSession(0), "sell", named("Lamp", 1)),
    order(requestIdInSession(0), "buy", named("lamp", 1)),
    order(requestIdInSession(0), "buy", named("Lamp", 2)),
    order(requestIdInSession(0), "buy", named("Lamp", 1, 0)),
    { ...command, shape: "lines" } as const,
    { ...command, reference: "Lamp" },
    { ...command, customer: "Lamp" },
  ];
  const hashes = new Set([command, ...others].map((other) => schema.bodyHash(other).join()));
  assert.equal(hashes.size, others.length + 1);
});
