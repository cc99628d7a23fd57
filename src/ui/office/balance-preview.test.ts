import assert from "node:assert/strict";
import { test } from "node:test";
import { handOverProblem } from "./balance-preview.ts";

const problemWithDebt = (amountMinor: number): string | undefined =>
  handOverProblem({ balance: { owedBy: "buyer", amountMinor } }, -30, (minor) => `€${minor}`);

test("a difference is deducted from a debt only as far as the debt goes", () => {
  assert.match(problemWithDebt(50) ?? "", /deducts the €30 from that debt\.$/);
  assert.match(problemWithDebt(30) ?? "", /deducts the €30 from that debt\.$/);
  assert.match(problemWithDebt(5) ?? "", /deducts that debt from the €30\.$/);
});
