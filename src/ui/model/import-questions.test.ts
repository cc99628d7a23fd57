import assert from "node:assert/strict";
import { test } from "node:test";
import { type ImportQuestion, withAnswer, withAsked } from "./import-questions.ts";

const ask = (...ids: readonly string[]) =>
  ids.map((id) => ({ problem: `${id}?`, choices: [{ answer: `${id}=a=b`, label: "a" }] }));
const shown = (questions: readonly ImportQuestion[]) => questions.map(({ id, answer }) => answer ?? id);

test("an answered question stays in its place until it is asked again, and an open one while it is asked", () => {
  const asked = withAsked([], [{ problem: "No question." }, ...ask("hidden", "quantity", "job")]);
  const answered = withAnswer(asked, 1, "quantity=Count");
  assert.deepEqual(shown(withAsked(answered, ask("rows", "hidden"))), ["hidden", "quantity=Count", "rows"]);
  assert.deepEqual(shown(withAsked(answered, ask("quantity"))), ["quantity"]);
});

test("questions can be answered in any order, but changing an answer drops the later ones", () => {
  const asked = withAsked([], ask("quantity", "rows"));
  const answered = withAnswer(withAnswer(asked, 1, "rows=add"), 0, "quantity=A");
  assert.deepEqual(shown(answered), ["quantity=A", "rows=add"]);
  assert.deepEqual(shown(withAnswer(answered, 0, "quantity=B")), ["quantity=B"]);
});
