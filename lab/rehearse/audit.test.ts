import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type AuditEvidence,
  type AuditedOrder,
  auditRehearsal,
  type FeedChange,
  type Payment,
} from "./audit.ts";

const hallItem = (quantity: number, held = 0) => ({ id: 1, name: "Hall", quantity, held });
const familyBundle = {
  id: 2,
  name: "Family",
  quantity: 0,
  held: 0,
  uses: [{ id: 1, name: "Hall", units: 4 }],
};
const order: AuditedOrder = {
  ...{ number: 7, status: "filled", customer: "ann", reference: "first", totalMinor: 90 },
  lines: [{ id: 2, name: "Family", quantity: 1 }],
};
const orderPlacedChange: FeedChange = {
  kind: "order-placed",
  order: { number: 7, hold: "a" },
  stock: [{ id: 1, quantity: -4 }],
};
const refundDueChange: FeedChange = { kind: "refund-due", hold: { id: "b" } };
const firstPayment: Payment = {
  reference: "first",
  hold: "a",
  amountMinor: 90,
  conclusions: ["ordered", "ordered"],
};
const duplicatePayment: Payment = {
  reference: "second",
  hold: "a",
  amountMinor: 90,
  conclusions: ["refund"],
};
const latePayment: Payment = { reference: "late", hold: "b", amountMinor: 90, conclusions: ["refund"] };

const consistentEvidence: AuditEvidence = {
  before: [hallItem(10), familyBundle],
  after: [hallItem(6), familyBundle],
  orders: [order],
  changes: [orderPlacedChange, refundDueChange],
  payments: [firstPayment, duplicatePayment, latePayment],
};

test("the audit of a sale rehearsal accounts for every unit and every payment when the records are consistent", () => {
  assert.deepEqual(auditRehearsal(consistentEvidence), {
    units: [{ item: "Hall", before: 10, restocked: 0, sold: 4, left: 6 }],
    payments: { received: 3, ordered: 1, retaken: 0, refundedTooLate: 1, refundedPaidTwice: 1 },
    problems: [],
  });
});

test("the stock audit after a rehearsed sale accounts for restocked units, and does not count a cancelled order as sold", () => {
  const changes = [
    ...consistentEvidence.changes,
    { kind: "order-cancelled", stock: [{ id: 1, quantity: 4 }] },
    { kind: "item-restocked", stock: [{ id: 1, quantity: 5 }] },
  ];
  const { units, problems } = auditRehearsal({
    ...consistentEvidence,
    after: [hallItem(15)],
    orders: [{ ...order, status: "cancelled" }],
    changes,
  });
  assert.deepEqual(units, [{ item: "Hall", before: 10, restocked: 5, sold: 0, left: 15 }]);
  assert.deepEqual(problems, []);
});

const discrepancies: readonly (readonly [Partial<AuditEvidence>, string])[] = [
  [
    { after: [hallItem(5)] },
    "the stock of Hall does not add up: there were 10 units, but 4 were sold and 5 are left",
  ],
  [{ after: [hallItem(6, 2)] }, "2 units of Hall are still held after the rehearsal; expected none"],
  [
    { changes: [{ ...orderPlacedChange, stock: [] }, refundDueChange] },
    "the change feed says that 10 units of Hall are left, but the item has 6",
  ],
  [{ changes: [refundDueChange] }, "order 7 is in the feed 0 times"],
  [{ orders: [] }, "order 7 is in the feed, but not in the list of orders"],
  [{ orders: [order, { ...order, number: 8 }] }, "ann has 2 orders"],
  [{ orders: [{ ...order, totalMinor: 91 }] }, "order 7 costs 91, but 90 was paid"],
  [{ payments: [latePayment] }, "order 7 has no payment"],
  [
    { payments: [firstPayment] },
    "the change feed says that a refund is due for hold b, but nobody paid for that hold",
  ],
  [
    { changes: [orderPlacedChange] },
    "the hold for payment late should have either one order or one refund, but has 0 orders and 0 refunds",
  ],
  [
    { changes: [orderPlacedChange, refundDueChange, refundDueChange] },
    "the hold for payment late should have either one order or one refund, but has 0 orders and 2 refunds",
  ],
  [
    { payments: [{ ...firstPayment, conclusions: ["ordered", "refund"] }, latePayment] },
    `settling payment first should always return "ordered", as the market's records show, but it returned "ordered", "refund"`,
  ],
];

for (const [difference, problem] of discrepancies) {
  test(`the rehearsal audit detects inconsistent evidence, and reports: ${problem}`, () => {
    const { problems } = auditRehearsal({ ...consistentEvidence, ...difference });
    assert(problems.includes(problem), problems.join("\n"));
  });
}
