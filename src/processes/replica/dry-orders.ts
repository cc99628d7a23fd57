/**
 * Answers the dry runs of orders and exchanges. An exchange's order must match the market in memory, which moves on
 * while the store is read. So the order is read again if an entry may have changed it meanwhile.
 */
import { decideDryOrder, dryOrderRow, type NewOrderCommand } from "../../app/dry-order.ts";
import { type Command, schema } from "../../app/schema.ts";
import { unavailableFailure } from "../../lib/failure.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { changesAsOf } from "../../market/changes/order-changes.ts";
import type { Market } from "../../market/state/market.ts";
import { hasOrder } from "../../market/state/order-numbers.ts";
import { noStoredRows } from "../../market/state/stored-rows.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { encodeRow, type Page } from "../../protocol/reads/pages.ts";
import type { Store } from "../../storage/store/port.ts";

const readAttemptsMax = 3;

interface OrderRead {
  readonly numbers: readonly OrderNumber[];
  /** The position at which the read began, plus the commands since then that have left the orders alone. */
  validAt: number;
}

export class DryOrders {
  readonly #market: Market;
  readonly #store: Pick<Store, "order">;
  readonly #reads = new Set<OrderRead>();

  constructor(market: Market, store: Pick<Store, "order">) {
    this.#market = market;
    this.#store = store;
  }

  /** Call it after each entry. A command can change only the orders that it loads. */
  applied(commands: readonly Command[]): void {
    if (this.#reads.size === 0) return;
    for (const command of commands) {
      const { orders } = schema.kindOf(command).loads(command);
      for (const read of this.#reads)
        if (!orders?.some((number) => read.numbers.includes(number))) read.validAt++;
    }
  }

  async answer(command: NewOrderCommand): Promise<Page> {
    const market = this.#market;
    const numbers = (schema.kindOf(command).loads(command).orders ?? []).filter((number) =>
      hasOrder(market, number),
    );
    if (numbers.length === 0) return this.#decide(command, []);
    for (let attempt = 0; attempt < readAttemptsMax; attempt++) {
      const read: OrderRead = { numbers, validAt: market.position };
      this.#reads.add(read);
      let states: readonly (OrderState | undefined)[];
      try {
        states = await Promise.all(numbers.map((number) => this.#store.order(number)));
      } finally {
        this.#reads.delete(read);
      }
      if (states.every((state) => state !== undefined) && read.validAt === market.position)
        return this.#decide(
          command,
          states.map((state) => ({ order: state.order, ...changesAsOf(state, market.position) })),
        );
    }
    throw unavailableFailure("The order kept changing during the dry run.");
  }

  #decide(command: NewOrderCommand, states: readonly OrderState[]): Page {
    const stored = {
      ...noStoredRows,
      order: (number: OrderNumber) => states.find(({ order }) => order.number === number),
    };
    return encodeRow(decideDryOrder(this.#market, command, stored), dryOrderRow.write);
  }
}
