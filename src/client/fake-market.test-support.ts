/** A simple market in memory, for tests of clients. */

export interface FakeItem {
  readonly id: number;
  readonly name: string;
  title?: string;
  topic?: string;
  priceMinor: number;
  quantity: number;
  volume: number;
  /** The log position of the item's last change. */
  position: number;
}

export interface FakeOrder {
  readonly number: number;
  readonly item: FakeItem;
  readonly side: string;
  readonly quantity: number;
  readonly priceMinor: number;
  readonly position: number;
  status: string;
  returns?: { readonly at: string; readonly lines: object; readonly restocked: boolean }[];
}

export interface FakeRefusal {
  readonly status: number;
  readonly reason: string;
  readonly available?: number;
}

export interface FakeMarketOptions {
  /** The initial stock of each item. */
  readonly quantity?: number;
  readonly sides?: readonly string[];
  readonly names?: readonly string[];
  readonly topics?: readonly string[];
}

export class FakeMarket {
  readonly items: FakeItem[];
  readonly orders: FakeOrder[] = [];
  /** The log position: the number of commands so far, including refused ones. */
  position = 1;
  readonly #sides: readonly string[];

  constructor(options: FakeMarketOptions = {}) {
    const { quantity = 1_000, sides = ["buy", "sell"], topics } = options;
    this.#sides = sides;
    const names = options.names ?? ["FishCo", "BoarCo", "MenhirCo"];
    this.items = names.map((name, at) => ({
      id: at + 1,
      name,
      ...(topics !== undefined && { title: name, topic: topics[at % topics.length] ?? "" }),
      priceMinor: 1_799 + at * 1_060,
      quantity,
      volume: 0,
      position: 1,
    }));
  }

  item(nameOrId: string): FakeItem | undefined {
    return this.items.find(({ name, id }) => name === nameOrId || String(id) === nameOrId);
  }

  place(nameOrId: string, side: string, quantity: number): FakeOrder | FakeRefusal {
    this.position++;
    if (!this.#sides.includes(side)) return { status: 422, reason: "side-not-allowed" };
    const item = this.item(nameOrId);
    if (item === undefined) return { status: 404, reason: "item-not-found" };
    if (side === "buy" && item.quantity < quantity) {
      return { status: 409, reason: "insufficient-stock", available: item.quantity };
    }
    item.quantity += side === "buy" ? -quantity : quantity;
    item.volume += quantity;
    const { position } = this;
    item.position = position;
    const { priceMinor } = item;
    const order = {
      number: this.orders.length,
      item,
      side,
      quantity,
      priceMinor,
      position,
      status: "filled",
    };
    this.orders.push(order);
    return order;
  }

  cancel(number: number): FakeOrder | FakeRefusal {
    this.position++;
    const order = this.orders[number];
    if (order === undefined) return { status: 404, reason: "order-not-found" };
    if (order.status === "cancelled") return { status: 409, reason: "already-cancelled" };
    order.status = "cancelled";
    order.item.quantity += order.side === "buy" ? order.quantity : -order.quantity;
    order.item.position = this.position;
    return order;
  }

  /** Records a return of units of the order's only line. */
  takeBack(
    number: number,
    {
      lines,
      restock = true,
    }: { readonly lines: readonly { quantity: number }[]; readonly restock?: boolean },
  ): FakeOrder | FakeRefusal {
    this.position++;
    const order = this.orders[number];
    if (order === undefined) return { status: 404, reason: "order-not-found" };
    order.returns = [{ at: "2026-01-02T03:04:07.008Z", lines, restocked: restock }];
    if (restock) order.item.quantity += lines[0]?.quantity ?? 0;
    return order;
  }

  add(item: Pick<FakeItem, "name" | "priceMinor" | "quantity" | "title" | "topic">): FakeItem | FakeRefusal {
    this.position++;
    if (this.item(item.name) !== undefined) return { status: 409, reason: "name-taken" };
    const added = { id: this.items.length + 1, volume: 0, position: this.position, ...item };
    this.items.push(added);
    return added;
  }

  change(
    nameOrId: string,
    change: { readonly delta?: number } & Partial<Pick<FakeItem, "priceMinor" | "title" | "topic">>,
  ): FakeItem | FakeRefusal {
    this.position++;
    const item = this.item(nameOrId);
    if (item === undefined) return { status: 404, reason: "item-not-found" };
    const { delta = 0, ...rest } = change;
    if (item.quantity + delta < 0) {
      return { status: 409, reason: "insufficient-stock", available: item.quantity };
    }
    Object.assign(item, rest, { quantity: item.quantity + delta, position: this.position });
    return item;
  }
}
