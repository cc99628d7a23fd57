/**
 * Runs one seeded sequence of random commands (a history) on a small market. It stops at the first result that differs
 * from a model of what the shopkeeper would expect.
 */
import { isDeepStrictEqual } from "node:util";
import { decideDryOrder, makesOrder, type NewOrderCommand } from "../../src/app/dry-order.ts";
import { at, idempotencyKeyId } from "../../src/app/fixture.test-support.ts";
import {
  apply,
  type Command,
  commandText,
  type Decision,
  decodeCommand,
  emptyMarket,
  encodeCommand,
  type JournalChange,
  replyText,
  requiredRules,
  schema,
} from "../../src/app/schema.ts";
import { decodeImportRows } from "../../src/features/imports/import-rows.ts";
import { waitingListTable } from "../../src/features/waiting-lists/tables.ts";
import { present } from "../../src/lib/assert.ts";
import { type Random, seededRandom } from "../../src/lib/random.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { marketState, replaceMarketState, rowsOf } from "../../src/market/state/market.ts";
import { StoredRowCache } from "../../src/market/state/stored-rows.ts";
import { recordedFactsSince } from "../../src/market/versions.ts";
import { commandGenerators } from "./commands.ts";
import { type CommandOutcome, findEndOfRunFaults, judge } from "./judge.ts";
import { newModel } from "./model.ts";
import { createRandomFields } from "./random-fields.ts";

const commandsPerHistory = 300;
const operatorActor = { key: { id: 0, name: "local" } };

const definition: MarketDefinition = {
  name: "goods",
  resource: "goods",
  currency: "USD",
  sides: ["buy"],
  items: [
    { name: "Small", priceMinor: 50, quantity: 4, product: { name: "Runer" } },
    { name: "Large", priceMinor: 60, quantity: 1, product: { name: "Runer" } },
    { name: "Hall", priceMinor: 10, quantity: 2 },
    {
      name: "Ticket",
      priceMinor: 20,
      quantity: 6,
      uses: [{ item: { kind: "name", name: "Hall" }, units: 1 }],
    },
    { name: "Wellington", priceMinor: 30, quantity: 3, product: { name: "Boot" } },
  ],
};

export interface History {
  readonly outcomes: readonly CommandOutcome[];
  /** The violations that ended the run, or an empty list if there were none. */
  readonly faults: readonly string[];
}

/**
 * Returns a list from which to pick command kinds at random. Each kind is repeated according to its weight. Each run
 * scales the weights randomly, so that some runs reach rare combinations. `apply-import` always has a high weight, so
 * that imports finish soon.
 */
function weightedCommandKinds(random: Random): readonly Command["kind"][] {
  return Object.entries(commandGenerators).flatMap(([kind, entry]) =>
    typeof entry === "string"
      ? []
      : Array(Math.ceil(entry[0] * (kind === "apply-import" ? 5 : 100 ** random() / 4))).fill(kind),
  );
}

export function playHistory(seed: number, rules: number): History {
  const [random, market, model] = [seededRandom(seed), emptyMarket(), newModel(definition.items, at)];
  const stored = new StoredRowCache(schema);
  const outcomes: CommandOutcome[] = [];
  const faults: string[] = [];

  function dryRun(command: NewOrderCommand): Decision {
    const before = structuredClone(marketState(market));
    const { reply } = decideDryOrder(market, command, stored);
    if (!isDeepStrictEqual(structuredClone(marketState(market)), before))
      faults.push("a dry run changed the market");
    return reply;
  }

  function send(kind: Command["kind"], fields: object): void {
    const isRequest = schema.kindOf({ kind }).from === "client";
    const by = (isRequest || kind === "forget-customer") && { by: operatorActor };
    const drawn = {
      kind,
      ...by,
      ...fields,
      ...(isRequest && { id: idempotencyKeyId(market.position) }),
    } as Command;
    if (requiredRules(drawn) > rules) return;
    // Encode and decode the command, so that the codec rejects any generated command that a real front-end could not
    // send.
    const command = decodeCommand(encodeCommand(drawn));
    if (kind === "tick") model.time = at + 1_000 * ++model.tick;
    const dryReply = makesOrder(command) && rules >= recordedFactsSince ? dryRun(command) : undefined;
    const { replies, rows } = apply(market, { at: model.time, commands: [command] }, stored);
    stored.remember(rows);
    model.position = market.position;
    const outcome = {
      command,
      reply: present(replies[0], "a reply"),
      feed: rows.journal.flatMap(({ entries }) => entries) as JournalChange[],
      entries: rowsOf(market, waitingListTable).all(),
      onHand: market.items.map(({ quantity, held }) => quantity + held),
    };
    outcomes.push(outcome);
    if (dryReply && !isDeepStrictEqual(dryReply, outcome.reply)) faults.push("a dry run got another answer");
    faults.push(...judge(model, outcome));
  }

  send("found", { rules, definition });
  send("add-location", { name: "north", sells: true });
  send("set-access", { changes: { kind: "shop", secondsPerItem: 20, unitsPerBuyer: 0 } });
  send("add-key", { name: "web", scopes: ["checkout"], nonce: [1, 2, 3, 4] });
  const draws = createRandomFields(random, model, market, { id: market.position, name: "web" });
  const kinds = weightedCommandKinds(random);
  for (let i = 0; i < commandsPerHistory && faults.length === 0; i++) {
    // While an import is being uploaded (staged), prefer to continue it, because it blocks all other item edits until
    // it is committed.
    const continuesImport = model.staged.length > 0 && draws.chance(0.6);
    const kind = continuesImport
      ? draws.oneOf("stage-import", "stage-import", "commit-import")
      : present(draws.pick(kinds), "a kind");
    const entry = commandGenerators[kind];
    const fields = typeof entry === "string" ? undefined : entry[1](draws);
    if (fields !== undefined) send(kind, fields);
    // Occasionally simulate a restart, which rebuilds all in-memory indexes from the stored rows.
    if (draws.chance(0.01)) replaceMarketState(market, marketState(market));
  }
  return { outcomes, faults: faults.length > 0 ? faults : [...findEndOfRunFaults(model)] };
}

/** Formats a run as text: one line per command, with its log position and its reply. */
export const formatTrace = ({ outcomes }: History): string =>
  outcomes
    .map(
      (
        {
          command: { id: _, ...command },
          reply,
        }: { command: Command & { id?: unknown }; reply: CommandOutcome["reply"] },
        i,
      ) => {
        const rows =
          command.kind === "stage-import" ? ` ${JSON.stringify([...decodeImportRows(command.rows)])}` : "";
        const customer = "customer" in command ? `, for ${command.customer}` : "";
        return `${i + 1} ${commandText(command)}${customer}${rows} -> ${replyText(reply)}`;
      },
    )
    .join("\n");
