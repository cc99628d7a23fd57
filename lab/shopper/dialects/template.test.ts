import assert from "node:assert/strict";
import { test } from "node:test";
import { matchBody } from "./template.ts";

test("a reply that matches its template yields the placeholders' values", () => {
  for (const [template, body, rows] of [
    ["Order {a} of {b}.", "Order 7 of A. of B.\r\n", [{ a: "7", b: "A. of B" }]],
    ["Order {a}", '"Order 7"', [{ a: "7" }]],
    ["{'n': {a}}", "{'n': 7}", [{ a: "7" }]],
    [{ ok: true, error: null, p: "{p?}" }, '{"ok": true, "more": 1}', [{}]],
    [
      { t: "{t}", rows: [["{a}", 0]] },
      '{"t": 1, "rows": [[2, 0], [3, "0"]]}',
      [
        { t: 1, a: 2 },
        { t: 1, a: 3 },
      ],
    ],
    [{ rows: ["{a}"] }, '{"rows": []}', []],
  ] as const) {
    assert.deepEqual(matchBody(template, body), rows);
  }
});

test("a reply that does not match its template is rejected with the JSON path of the difference", () => {
  for (const [template, body, message] of [
    [{ data: [{ n: "{a}" }] }, '{"data": [{}]}', '"data[0].n" is missing'],
    [{ error: "{*}" }, '{"error": null}', '"error" is missing'],
    [{ constructor: "{a}" }, "{}", '"constructor" is missing'],
    [{ n: -1 }, '{"n": -10}', '"n" is not -1'],
    [{ n: "{a}" }, "{'n': 7}", "the reply is not JSON"],
    ["ab{a}bc", "abc", 'the reply is not "ab{a}bc"'],
    [[], "[1]", "the reply does not have 0 members"],
  ] as const) {
    assert.throws(() => matchBody(template, body), { name: "MalformedReply", message });
  }
});
