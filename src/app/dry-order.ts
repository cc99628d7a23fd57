/**
 * The dry run of a new order or an exchange. Stock, limits, queues and waiting lists all take part in such a decision, so a
 * replica makes it, with the command's real rules and policies.
 */
import { type Codec, type CodecValue, checked, list, member, record } from "../lib/codec.ts";
import { position } from "../lib/units.ts";
import type { Market } from "../market/state/market.ts";
import { scratchMarket } from "../market/state/scratch-market.ts";
import type { StoredRows } from "../market/state/stored-rows.ts";
import { beginTransaction, loadOrderState } from "../market/state/transaction.ts";
import { orderStateRow } from "../market/tables/rows.ts";
import { type CommandOf, type Decision, schema } from "./schema.ts";

export type NewOrderCommand = CommandOf<"place" | "exchange">;

export const makesOrder = <C extends { readonly kind: string }>(
  command: C,
): command is Extract<C, Pick<NewOrderCommand, "kind">> =>
  command.kind === "place" || command.kind === "exchange";

/** Needs rules version 17. The command's request id is ignored. The reply has one row, a `dryOrderRow`. */
export const dryOrderQuery = member("kind", "dry-sale", 17, {
  command: checked(schema.command as Codec<NewOrderCommand>, (command) =>
    makesOrder(command) ? undefined : "a dry run is neither an order nor an exchange",
  ),
});

export const dryOrderRow = record("a dry run", {
  reply: schema.reply as Codec<Decision>,
  /** Unless the command is refused: the orders that an exchange loads as they are left, and the new order. */
  states: list(orderStateRow),
});
export type DryOrder = CodecValue<typeof dryOrderRow>;

/** Decides the command as if it were the next in the log. `stored` must have the orders that it loads as they are in `market`. */
export function decideDryOrder(market: Market, command: NewOrderCommand, stored: StoredRows): DryOrder {
  const scratch = scratchMarket(market);
  const transaction = beginTransaction(scratch, market.time, stored);
  scratch.position = position(market.position + 1);
  transaction.actor = command.by;
  const kind = schema.kindOf(command);
  const result = kind.decide(transaction, command);
  const reply = result && "kind" in result ? result : { kind: "refused", refusal: result };
  const numbers = transaction.orders.flatMap(({ number }) => [...(kind.loads(command).orders ?? []), number]);
  return {
    reply: { ...reply, position: scratch.position } as Decision,
    states: numbers.flatMap((number) => loadOrderState(transaction, number) ?? []),
  };
}
