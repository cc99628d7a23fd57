import assert from "node:assert/strict";
import { test } from "node:test";
import { leaderName } from "./leader.ts";
import type { ProcessRow } from "./process.ts";

const row = (role: string, id: number, leader: number) =>
  ({ name: `${role}-${id}`, role, id, up: true, leader }) as ProcessRow;

test("a published system's leader is its front-end's choice, or else the one on which all replicas agree", () => {
  const divided = [row("order", 1, 1), row("order", 2, 2)];
  assert.equal(leaderName("course", [...divided, row("frontend", 1, 1)], []), "order-1");
  assert.equal(leaderName("course", divided, []), null);
  assert.equal(leaderName("course", [row("order", 1, 2), row("order", 2, 2)], []), "order-2");
});
