import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfirmedChanges } from "./fuzzed-market.ts";

function recordStockChange(ledger: ConfirmedChanges, delta: number, headers: Record<string, string>) {
  const reply = Buffer.from('{"data":{"id":2}}');
  ledger.recordItemChange(
    { body: Buffer.from(JSON.stringify({ delta })) },
    { status: 200, headers: new Map(Object.entries(headers)), body: reply, closes: false },
  );
}

test("the fuzzer counts a stock change even if only the reply to a retry confirms it", () => {
  const ledger = new ConfirmedChanges();
  recordStockChange(ledger, 5, { "idempotency-key": "one", "idempotent-replayed": "true" });
  assert.equal(ledger.stockDelta(2), 5);
});

test("the fuzzer counts a stock change once per idempotency key, whether or not the key is in quotes", () => {
  const ledger = new ConfirmedChanges();
  recordStockChange(ledger, 5, { "idempotency-key": "one" });
  recordStockChange(ledger, 5, { "idempotency-key": '"one"', "idempotent-replayed": "true" });
  recordStockChange(ledger, -2, { "idempotency-key": "two" });
  assert.equal(ledger.stockDelta(2), 3);
});

test("the fuzzer's record of expected stock ignores an accepted PATCH with an empty body", () => {
  const ledger = new ConfirmedChanges();
  const [headers, body] = [new Map([["idempotency-key", "one"]]), Buffer.from('{"data":{"id":2}}')];
  ledger.recordItemChange({ body: Buffer.alloc(0) }, { status: 200, headers, body, closes: false });
  assert.equal(ledger.stockDelta(2), 0);
});
