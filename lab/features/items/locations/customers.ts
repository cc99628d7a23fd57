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

/** Returns a function with which a client takes one random action. */
export function createCustomers(shop: LinkedItemsContext): (client: number) => Promise<void> {
  const { clients } = shop;
  const { schedule, http } = clients;
  /** The orders that can be cancelled or returned. An order is taken out of this list while a client is doing so. */
  const returnableOrders: PlacedOrder[] = [];

  async function placeOrder(client: number, purchase: Purchase): Promise<void> {
    rememberOrder(purchase, await shop.write(client, { kind: "order", ...purchase }));
  }

  /**
   * Orders a bundle while its components (`uses`) are being edited. The order may then enter the log after the edit is
   * appended, but before it is applied.
   */
  async function orderDuringEdit(client: number, purchase: Purchase): Promise<void> {
    const edit = drawBundleEdit(shop);
    const lines = [{ item: edit.item, quantity: 1 }];
    await Promise.all([shop.write(client, edit), placeOrder(client, { ...purchase, lines })]);
  }

  function drawPurchase(): Purchase {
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

  function rememberOrder({ customer }: Purchase, placed: Operation | undefined): void {
    const { lines } = placed?.linked?.answer ?? {};
    if (placed?.number !== undefined && lines !== undefined)
      returnableOrders.push({ number: placed.number, customer, lines, left: [...lines] });
  }

  async function cancelOrReturn(client: number, order: PlacedOrder): Promise<void> {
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
    returnableOrders.push(order);
  }

  async function holdAndChangeLines(client: number, purchase: Purchase): Promise<void> {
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
      const wrongTotal = { version, totalMinor: Math.abs(totalMinor - 1) };
      const expected = schedule.pick([
        {},
        { totalMinor },
        { version },
        { version },
        { version, totalMinor },
        wrongTotal,
      ]);
      rememberOrder(purchase, await shop.write(client, { kind: "confirm", hold, ...expected }, { lines }));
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
    if (expiresIn <= 2) await waitForHoldEnd(client, hold);
    else if (schedule.chance(0.7)) await release();
  }

  /**
   * Polls a hold until it has ended. Then reads an item at every front-end, to check that the caches show the returned
   * units.
   */
  async function waitForHoldEnd(client: number, hold: string): Promise<void> {
    while (!clients.isStopped) {
      const { state = "active" } = (await shop.read(client, { kind: "read-hold", hold })) ?? {};
      if (state !== "active") return void shop.readAtAllFrontends(client, schedule.pick(itemReads));
      await http.wait(schedule.random() * 400);
    }
    return undefined;
  }

  return async (client) => {
    const [order] = schedule.chance(0.4) ? returnableOrders.splice(schedule.between(0, 2), 1) : [];
    if (order !== undefined) return cancelOrReturn(client, order);
    const purchase = drawPurchase();
    if (schedule.chance(0.5)) return holdAndChangeLines(client, purchase);
    return schedule.chance(0.3) ? orderDuringEdit(client, purchase) : placeOrder(client, purchase);
  };
}
