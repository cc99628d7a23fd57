/**
 * Computes which free units a purchase, a hold, a change of a hold or an exchange would take. `policiesFromUnitsCheck` turns
 * one check of those units into a policy for each of these commands. The checks are listed in app/policies.ts.
 */
import type { RecordOf, ValueOf } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { type Item, type Market, resolveItem } from "../../market/state/market.ts";
import type { AnyDecision } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { type ExchangePlan, type ExchangeRequest, planExchange } from "../orders/exchanges.ts";
import type { LinesRequest, OrderRequest } from "../orders/order-request.ts";
import type { changeHoldBody } from "./requests.ts";
import { findActiveHold } from "./rules.ts";
import type { HoldRow } from "./tables.ts";

export interface TakenLine {
  /** The line's index in the request. */
  readonly line: number;
  readonly item: Item;
  readonly quantity: number;
}

export interface UnitsToTake {
  readonly admission: LinesRequest["admission"];
  /**
   * The additional units that the request would take. For `change-hold`, units already in the hold are subtracted.
   * Lines for unknown items are left out.
   */
  readonly lines: readonly TakenLine[];
  readonly customer: string | undefined;
  /** The existing hold, if the command is `change-hold`. */
  readonly hold?: HoldRow;
  readonly exchange?: ExchangePlan;
  /** All lines of the request. */
  readonly requested: LinesRequest["lines"];
}

export type UnitsRequest = Pick<LinesRequest, "lines"> & Partial<Pick<OrderRequest, "side">>;

interface TakenUnitsCheck<Refusals> {
  readonly refusals: readonly Refusals[];
  /** Whether this market needs the check at all. It lets a market that does not use the feature skip `decide`. */
  applies(market: Market): boolean;
  /** See `Policy`. */
  workIn?(market: Market, request: UnitsRequest): number;
  decide<Decision extends AnyDecision>(
    transaction: Transaction,
    taking: UnitsToTake,
    decide: () => Decision,
  ): Decision | ValueOf<Refusals>;
}

export function takenLines(
  market: Market,
  requested: LinesRequest["lines"],
  hold?: HoldRow,
): readonly TakenLine[] {
  const held = new Map<ItemId, number>();
  for (const { id, quantity } of hold?.lines ?? []) held.set(id, (held.get(id) ?? 0) + quantity);
  return requested.flatMap((request, line) => {
    const item = resolveItem(market, request.item);
    if (item === undefined) return [];
    const kept = Math.min(request.quantity, held.get(item.id) ?? 0);
    if (kept > 0) held.set(item.id, (held.get(item.id) ?? 0) - kept);
    return kept === request.quantity ? [] : [{ line, item, quantity: request.quantity - kept }];
  });
}

export function policiesFromUnitsCheck<Refusals>({
  applies,
  decide: check,
  ...shared
}: TakenUnitsCheck<Refusals>) {
  const making: Policy<AnyCommand & LinesRequest & Partial<Pick<OrderRequest, "side">>, Refusals> = {
    ...shared,
    decide(transaction, command, decide) {
      if (command.side === "sell" || !applies(transaction.market)) return decide(command);
      const lines = takenLines(transaction.market, command.lines);
      const customer = transaction.actor?.buyer ?? command.customer;
      return check(
        transaction,
        { admission: command.admission, lines, customer, requested: command.lines },
        () => decide(command),
      );
    },
  };
  const changing: Policy<AnyCommand & RecordOf<typeof changeHoldBody>, Refusals> = {
    ...shared,
    decide(transaction, command, decide) {
      const { market, actor: { buyer } = {} } = transaction;
      const hold = applies(market) ? findActiveHold(market, command.hold) : undefined;
      // Skip the check if the hold is unknown, has ended or belongs to another buyer. Such a command is refused anyway.
      if (hold === undefined || "reason" in hold || (buyer !== undefined && buyer !== hold.customer))
        return decide(command);
      const lines = takenLines(market, command.lines, hold);
      return check(
        transaction,
        {
          admission: command.admission,
          lines,
          customer: hold.customer,
          hold,
          requested: command.lines,
        },
        () => decide(command),
      );
    },
  };
  const exchanging: Policy<AnyCommand & ExchangeRequest, Refusals> = {
    ...shared,
    decide(transaction, command, decide) {
      // Skip the check if the exchange uses a waiting-list offer. The offer's units are already held, so no free units
      // are taken.
      if (command.offer !== undefined) return decide(command);
      const exchange = applies(transaction.market) ? planExchange(transaction, command) : undefined;
      if (exchange === undefined || "reason" in exchange) return decide(command);
      const { admission, lines: requested } = command;
      const lines = takenLines(transaction.market, requested);
      return check(transaction, { admission, lines, customer: exchange.customer, exchange, requested }, () =>
        decide(command),
      );
    },
  };
  return { making, changing, exchanging };
}
