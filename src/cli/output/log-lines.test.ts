/**
 * The law: a printed log has no personal data. Every text of a drawn command gets a marker, unless this test knows its
 * field as one of the shop's own. So a new text field fails here until it is declared as personal, or listed.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { generators, someCommand } from "../../../lab/features/commands.test-support.ts";
import {
  at,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
} from "../../app/fixture.test-support.ts";
import type { Command, Reply } from "../../app/schema.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { formatEntryJson, formatEntryLines } from "./log-lines.ts";

const marker = "ada@example.org";

/** The fields whose texts name the shop's things, or are one of a few words. */
const impersonalFields = new Set(
  `access action cause change excludeTypes error foldedName from how id items kind location name of outcome pacing paid
  product refundCause scopes seedHash settled shape side sku state status stop title to topic types unit url label method formerMethod`.split(
    /\s+/,
  ),
);

function withMarkers(value: unknown, field = ""): unknown {
  if (typeof value === "string")
    return value === "" || impersonalFields.has(field) ? value : marker + [...value].slice(0, 20).join("");
  if (Array.isArray(value)) return value.map((each) => withMarkers(each, field));
  if (value === null || typeof value !== "object" || value instanceof Uint8Array) return value;
  // An item's option has a `value` too, but under a `name`.
  if (field === "options") return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withMarkers(each, name)]));
}

const texts = { customer: "ann", reference: "pi_1", metadata: [{ key: "address", value: "1 Elm Street" }] };
const { side: _, ...basket } = { ...order(requestIdInSession(0), "buy", named("Rope", 3)), ...texts };
/** Gives the drawn commands an order and a hold to act on. */
const opening = [
  { ...basket, side: "buy" },
  { ...basket, kind: "hold", hold: [1, 0, 0, 9], ticks: 3, ticksMax: 3, unitsMax: 40 },
];

function print(command: Command, reply: Reply): string {
  const batch = { at, commands: [command] };
  const entry = { index: 1, term: 1, committed: true, members: undefined, batch, replies: [reply] };
  return formatEntryJson(entry) + formatEntryLines(entry);
}

test("no form of the log shows a personal text of any command, or of its outcome", async () => {
  const markedOutcomes = new Set<string>();
  const ofEachKind = fc.tuple(...Object.values(generators).map(({ arbitrary }) => arbitrary));
  await fc.assert(
    fc.property(fc.array(someCommand, { minLength: 40, maxLength: 80 }), ofEachKind, (history, others) => {
      const shop = openShop();
      const drawn: readonly AnyCommand[] = [...opening, ...history, ...others];
      for (const [i, each] of drawn.entries()) {
        // With its own id and the operator's key, a command is decided, and not refused beforehand.
        const by = { key: { id: 0, name: "local" }, ...each.by };
        const command = withMarkers({ ...each, ...(each.id && { id: idempotencyKeyId(i), by }) }) as Command;
        const reply = shop.runOne(command);
        if (JSON.stringify(reply).includes(marker)) markedOutcomes.add(reply.kind);
        const printed = print(command, reply);
        assert.ok(!printed.includes(marker), printed);
      }
    }),
  );
  assert.ok(markedOutcomes.size >= 4, `only these outcomes had personal texts: ${[...markedOutcomes]}`);
});

test("the log still shows what was ordered, and which fields were given", () => {
  const command = { ...order(requestIdInSession(1), "buy", named("Rope", 2)), customer: marker };
  const printed = print(command, openShop().runOne(command));
  assert.match(printed, /"name":"Rope".*"totalMinor":\d+.*\n.*buy 2 Rope/);
  assert.match(printed, /"customer":"\[personal\]"/);
});
