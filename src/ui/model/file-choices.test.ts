import assert from "node:assert/strict";
import { test } from "node:test";
import { type ImportInputs, queryOf, withAnswer, withAskedQuestions, withParameter } from "./file-choices.ts";
import { findingText } from "./finding-text.ts";

const none: ImportInputs = { parameters: [], questions: [] };
const ask = (...ids: readonly string[]) =>
  ids.map((id) => ({ remedies: [{ parameter: "answer", value: `${id}=a=b`, label: "a" }] }));
const shown = ({ questions }: ImportInputs) => questions.map(({ id, answer }) => answer ?? id.split(" ")[1]);

test("an answered question stays in its place until it is asked again, and an open one while it is asked", () => {
  const asked = withAskedQuestions(none, [{ remedies: [] }, ...ask("hidden", "quantity", "job")]);
  const answered = withAnswer(asked, 1, "quantity=Count");
  assert.deepEqual(shown(withAskedQuestions(answered, ask("rows", "hidden"))), [
    "hidden",
    "quantity=Count",
    "rows",
  ]);
  assert.deepEqual(shown(withAskedQuestions(answered, ask("quantity"))), ["quantity"]);
});

test("a question that is asked anew about other rows replaces the old one, and loses its answer", () => {
  const asked = withAskedQuestions(none, ask("moved@3fa9c1d2", "moved-7@3fa9c1d2"));
  const answered = withAnswer(withAnswer(asked, 0, "moved@3fa9c1d2=each"), 1, "moved-7@3fa9c1d2=skip");
  assert.deepEqual(shown(withAskedQuestions(answered, ask("moved@00000000"))), [
    "moved",
    "moved-7@3fa9c1d2=skip",
  ]);
});

test("questions can be answered in any order, but changing an answer drops the later ones", () => {
  const asked = withAskedQuestions(none, ask("quantity", "rows"));
  const answered = withAnswer(withAnswer(asked, 1, "rows=add"), 0, "quantity=A");
  assert.deepEqual(shown(answered), ["quantity=A", "rows=add"]);
  assert.deepEqual(shown(withAnswer(answered, 0, "quantity=B")), ["quantity=B"]);
  assert.deepEqual(shown(withParameter(answered, "sheet", "Two")), []);
  assert.deepEqual(shown(withParameter(answered, "column", "sku=Code")), []);
  const aboutFile = withAnswer(withAskedQuestions(none, ask("hidden")), 0, "hidden=skip");
  assert.deepEqual(shown(withParameter(aboutFile, "column", "sku=Code")), ["hidden=skip"]);
});

test("a parameter replaces only the one that decided the same", () => {
  const after = (...steps: readonly (readonly [string, string?])[]) =>
    steps.reduce((all, step) => withParameter(all, ...step), none).parameters.map((each) => each.join(" "));
  assert.deepEqual(after(["column", "sku=A"], ["column", "name=B"], ["column", "sku=B"]), ["column sku=B"]);
  assert.deepEqual(after(["column", "sku="], ["column", "name="]), ["column sku=", "column name="]);
  assert.deepEqual(after(["newLocation", "A"], ["newLocation", "B"], ["sameLocation", "A=C"]), [
    "newLocation B",
    "sameLocation A=C",
  ]);
  assert.deepEqual(after(["similar", "new"], ["sheet", "A"], ["sheet", "B"], ["similar"]), ["sheet B"]);
});

test("a column has one field, whether it is named by heading or by number, and another sheet has other columns", () => {
  const columns = ["Code", "Note"].map((heading, i) => ({ number: i + 1, heading, cells: [] }));
  const chosen = ["sku=Code", "ignore=2", "ignore=1"].reduce(
    (inputs, value) => withParameter(inputs, "column", value),
    withAskedQuestions(none, [{ code: "which-columns", facts: { columns, fields: ["sku"] } }]),
  );
  assert.deepEqual(queryOf(chosen).getAll("column"), ["ignore=2", "ignore=1"]);
  assert.equal(`${queryOf(withParameter(chosen, "sheet", "Two"))}`, "sheet=Two");
});

test("a refusal by the market is shown without its advice for programmers", () => {
  const facts = { reason: "item-protected", why: "leaves-sale", name: "LP", by: "drop" };
  const shown = findingText({ code: "market-refusal", text: "Use PATCH /product-groups.", facts });
  assert.match(shown, /^This edit would take “LP” out of the running sale “drop”.* End the sale first\.$/);
});
