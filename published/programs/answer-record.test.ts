import assert from "node:assert/strict";
import { test } from "node:test";
import { MarketItems } from "../protocol/market-items.ts";
import { AnswerRecord, redactPath } from "./answer-record.ts";

test("a logged path keeps its route, numbers and items as they were sent, but none of a client's own text", () => {
  const items = new MarketItems([{ name: "Lego set", topic: "toys", priceMinor: 1, quantity: 1 }]);
  const shown = (url: string): string => redactPath(url, new Set(["products", "topic"]), items);
  for (const url of ["/products/lego%20set?topic=toys", "/products/Lego+set"]) assert.equal(shown(url), url);
  assert.equal(shown("/products/17/%1b[2J?key=%E0%"), "/products/17/…?…=…");
});

test("a failure is counted whatever its status, until the next request of its kind succeeds", () => {
  const record = new AnswerRecord();
  const answer = (kind: "order" | "look-up", reply: "failed" | "none"): number | undefined => {
    record.begin("1");
    record.noteReply("1", kind, { kind: reply });
    record.end("1", { line: "GET /", status: 200 });
    return record.answers.failing.order?.count;
  };
  const counts = [
    answer("order", "failed"),
    answer("order", "failed"),
    answer("look-up", "none"),
    answer("order", "none"),
  ];
  assert.deepEqual(counts, [1, 2, 2, undefined]);
});

test("a refusal is no failure, whatever its status", () => {
  const record = new AnswerRecord();
  for (const status of [200, 400, 404, 500]) {
    record.begin("1");
    record.noteReply("1", "order", { kind: "refused", reason: "insufficient-stock" });
    record.end("1", { line: "POST /orders", status });
  }
  assert.deepEqual([record.answers.failed, record.answers.failing.order], [0, undefined]);
});
