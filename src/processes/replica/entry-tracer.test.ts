import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import { openShop } from "../../app/fixture.test-support.ts";
import { logIndex, term } from "../../lib/units.ts";
import type { ProcessEvent } from "../../protocol/process.ts";
import { EntryTracer, type EntryTracerOwner } from "./entry-tracer.ts";

function collectStrings(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(collectStrings) : [];
}

test("a command's trace contains no text supplied by the client, apart from item names", async () => {
  await fc.assert(
    fc.property(fc.array(someCommand, { minLength: 30, maxLength: 40 }), (all) => {
      const shop = openShop();
      const { market } = shop;
      const events: ProcessEvent[] = [];
      const process = { emit: (event: ProcessEvent) => events.push(event) };
      const tracer = new EntryTracer({ process, log: {} as EntryTracerOwner["log"], market, now: () => 0 });
      for (const [i, command] of all.entries()) {
        const entry = { index: logIndex(i + 1), term: term(1), commands: [command] };
        const names = market.items.map(({ name }) => name);
        tracer.follow(command, "frontend-1#1");
        tracer.appended(entry.index, market.position, entry.commands);
        const { replies } = shop.run(entry.commands);
        tracer.applied({ ...entry, replies, proposed: undefined, items: [], journal: [] });
        const [reply] = replies;
        const reason = reply?.kind === "refused" && reply.refusal.reason;
        const allowed = ["frontend-1#1", "buy", "sell", command.kind, reply?.kind, reason, ...names];
        assert.equal(events.length, reply === undefined ? 1 : 2);
        for (const { kind: _, ...fields } of events.splice(0))
          for (const text of collectStrings(fields)) assert.ok(allowed.includes(text), text);
      }
    }),
  );
});
