import assert from "node:assert/strict";
import { test } from "node:test";
import { type HandOver, handOverProblem } from "./balance-preview.ts";

type Facts = Parameters<typeof handOverProblem>[0];

const kinds = ["exchange", "return", "cancellation", "refund"] as const;
const owing = (amountMinor: number): Facts => ({ balance: { owedBy: "buyer", amountMinor } });
const problem = (facts: Facts, kind: HandOver["kind"], reference?: string): string =>
  handOverProblem(facts, { kind, amountMinor: 30, reference }, (minor) => `€${minor}`) ?? "";

test("a credit is deducted from a debt only as far as the debt goes, and the rest is named", () => {
  for (const kind of kinds) {
    assert.match(problem(owing(50), kind), /deducts the €30 from that debt\.$/);
    assert.match(problem(owing(30), kind), /deducts the €30 from that debt\.$/);
    assert.match(
      problem(owing(5), kind),
      /that debt from the €30\. You then owe the buyer €25\..*Settle by hand/,
    );
  }
});

test("money can be handed to a buyer who is not known to owe any", () => {
  const balances = [{ owedBy: "nobody" }, { owedBy: "unknown" }, { owedBy: "shop", amountMinor: 5 }] as const;
  for (const facts of [{}, ...balances.map((balance) => ({ balance }))])
    for (const kind of kinds) assert.equal(problem(facts, kind), "");
});

test("a buyer who owes money can make a chargeback, but only of a payment at the provider", () => {
  const byCard: Facts = { ...owing(5), payments: [{ order: 0, paid: "provider", amountMinor: 60 }] };
  assert.equal(problem(byCard, "refund", "dp_1"), "");
  assert.match(problem(byCard, "refund"), /owe the buyer €25\. If this is a chargeback/);
  assert.match(problem(owing(5), "refund", "transfer 7"), /do not hand over/);
});
