/**
 * Simulated customers of linked items (bundles, variants, and items at several locations). They place an order, or
 * place a hold and change its lines. Later they cancel or return much of what they bought.
 */
import type { Operation } from "../../../check/history.ts";
import type { Line, LinkedAnswer } from "../../../check/linked-history.ts";
import { type Purchase, sliceLine, sum } from "./model-stock.ts";
import { itemNames, itemReads, type LinkedItemsContext } from "./shop.ts";
import { drawBundleEdit } from "./staff.ts";

/** The durations of holds, in seconds. A hold of 600 s does not expire within a simulated run. */
const holdDurations = [1, 1, 2, 600, 600] as const;
/** The largest number of units of one component that a bundle contains. */
const componentUnitsMax = 3;

interface PlacedOrder {
  readonly number: number;
  readonly customer: string;
  readonly lines: readonly Line[];
  /** The order's units that have not been returned. */
  readonly left: Line[];
}

export class Customers {
  readonly #context: LinkedItemsContext;
  /** The orders that can be cancelled or returned. An order is taken out of this list while a client is doing so. */
  readonly #returnableOrders: PlacedOrder[] = [];

  constructor(shop: LinkedItemsContext) {
    this.#context = shop;
  }

  async takeRandomAction(client: number): Promise<void> {
    const { schedule } = this.#context.clients;
    const [order] = schedule.chance(0.4) ? this.#returnableOrders.splice(schedule.between(0, 2), 1) : [];
    if (order !== undefined) return this.#cancelOrReturn(client, order);
    const purchase = this.#drawPurchase();
    if (schedule.chance(0.5)) return this.#holdAndChangeLines(client, purchase);
    return schedule.chance(0.3)
      ? this.#orderDuringEdit(client, purchase)
      : this.#placeOrder(client, purchase);
  }

  async #placeOrder(client: number, purchase: Purchase): Promise<void> {
    this.#rememberOrder(purchase, await this.#context.write(client, { kind: "order", ...purchase }));
  }

  /**
   * Orders a bundle while its components (`uses`) are being edited. The order may then enter the log after the edit is
   * appended, but before it is applied.
   */
  async #orderDuringEdit(client: number, purchase: Purchase): Promise<void> {
    const edit = drawBundleEdit(this.#context);
    const lines = [{ item: edit.item, quantity: 1 }];
    await Promise.all([this.#context.write(client, edit), this.#placeOrder(client, { ...purchase, lines })]);
  }

  #drawPurchase(): Purchase {
    const shop = this.#context;
    const { schedule } = shop.clients;
    const from = [...new Set([schedule.pick(shop.sellingLocations), schedule.pick(shop.sellingLocations)])];
    const sourcing = schedule.pick([
      {},
      {},
      {},
      { from },
      { from },
      { split: false },
      { from, split: false },
    ]);
    return { customer: shop.drawCustomer(), lines: shop.drawLines(), ...sourcing };
  }

  #rememberOrder({ customer }: Purchase, placed: Operation | undefined): void {
    const { lines } = placed?.linked?.answer ?? {};
    if (placed?.number !== undefined && lines !== undefined)
      this.#returnableOrders.push({ number: placed.number, customer, lines, left: [...lines] });
  }

  async #cancelOrReturn(client: number, order: PlacedOrder): Promise<void> {
    const shop = this.#context;
    const { schedule } = shop.clients;
    const { number, customer, lines, left } = order;
    const index = schedule.between(0, left.length - 1);
    const line = left[index];
    if (line === undefined || line.quantity === 0 || schedule.chance(0.4)) {
      const remaining = left.filter(({ quantity }) => quantity > 0);
      if (remaining.length > 0)
        await shop.write(client, { kind: "cancel", customer, lines: remaining }, { number, lines });
      return;
    }
    const quantity = schedule.between(1, line.quantity);
    const restock = schedule.chance(0.9);
    const where = restock &&
      schedule.chance(0.5) && { location: shop.drawTargetLocation(quantity * componentUnitsMax) };
    await shop.write(
      client,
      { kind: "return", customer, line, quantity, restock, ...where },
      { number, line: index },
    );
    left[index] = sliceLine(line, 0, line.quantity - quantity);
    this.#returnableOrders.push(order);
  }

  async #holdAndChangeLines(client: number, purchase: Purchase): Promise<void> {
    const shop = this.#context;
    const { schedule, http } = shop.clients;
    const expiresIn = schedule.pick(holdDurations);
    const made = (await shop.write(client, { kind: "hold", ...purchase, expiresIn }))?.linked?.answer;
    if (made?.hold === undefined) return;
    const { hold } = made;
    shop.holdIds.push(hold);
    /** The versions of the hold that the market's answers have shown so far, oldest first. */
    const known = [made];
    const change = async (): Promise<void> => {
      const items = known.at(-1)?.lines?.map(({ item }) => item) ?? [];
      const lines = shop.drawLines([...items, ...items, schedule.pick(itemNames)]);
      const expected = schedule.chance(0.4) && { version: schedule.pick(known).version ?? 1 };
      const answer = (await shop.write(client, { kind: "change-hold", hold, lines, ...expected }))?.linked
        ?.answer;
      if (answer?.lines !== undefined) known.push(answer);
    };
    const confirm = async ({ version = 1, lines = [] }: LinkedAnswer = {}): Promise<void> => {
      const totalMinor = sum(lines.map(({ quantity, priceMinor }) => quantity * priceMinor));
      const wrongTotal = { version, totalMinor: totalMinor - 1 };
      const expected = schedule.pick([
        {},
        { totalMinor },
        { version },
        { version },
        { version, totalMinor },
        wrongTotal,
      ]);
      this.#rememberOrder(
        purchase,
        await shop.write(client, { kind: "confirm", hold, ...expected }, { lines }),
      );
    };
    const release = () => shop.write(client, { kind: "release", hold });
    for (let changes = schedule.between(0, 3); changes > 0; changes--) {
      await http.wait(schedule.random() * 700);
      await change();
    }
    const pay = () => confirm(schedule.chance(0.8) ? known.at(-1) : schedule.pick(known));
    // Pick a combination of actions and send them concurrently, so that both requests can be in the log before the
    // first is applied.
    const plan = schedule.pick([[pay], [pay], [change, pay], [change, release], []]);
    await Promise.all(plan.map((step) => step()));
    if (expiresIn <= 2) await this.#waitForHoldEnd(client, hold);
    else if (schedule.chance(0.7)) await release();
  }

  /**
   * Polls a hold until it has ended. Then reads an item at every front-end, to check that the caches show the returned
   * units.
   */
  async #waitForHoldEnd(client: number, hold: string): Promise<void> {
    const shop = this.#context;
    const { clients } = shop;
    while (!clients.isStopped) {
      const { state = "active" } = (await shop.read(client, { kind: "read-hold", hold })) ?? {};
      if (state !== "active") return void shop.readAtAllFrontends(client, clients.schedule.pick(itemReads));
      await clients.http.wait(clients.schedule.random() * 400);
    }
    return undefined;
  }
}
