/**
 * The simulated operator, who runs one sale after another. Meanwhile it changes the prices of the low-stock items,
 * retires an item for a while, and pauses waiting-list offers.
 */
import { jsonRequest } from "../../sim/market/writes.ts";
import { epochMs } from "../../sim/modules/clock.ts";
import type { Request } from "../../sim/modules/http.ts";
import { admissionSeconds, queueAndBuy, type SaleServices } from "./buyers.ts";
import { saleItemNames, saleListing, scarceItems } from "./model-goods.ts";
import { withOperatorToken } from "./storefront.ts";

const earlyBuyerCount = 10;
const lateBuyerCount = 6;
const saleAdmissionOptions = [{}, {}, { unitsPerBuyer: 1, pacing: "scarcest" }, { unitsPerBuyer: 2 }];

export function createSeller(services: SaleServices) {
  const { store, regulars } = services;
  const { clients } = store;
  const { schedule } = clients;
  /** The waiting-room tickets of the most recent sale, keyed by customer. */
  const tickets = new Map<string, string>();

  /**
   * Admits one customer before the sale opens (a presale). The customer tries to use that admission for two holds at
   * once. The hold expires after a second, so its unit goes back to the buyers in the queue.
   */
  async function sellInPresale(sale: string): Promise<void> {
    const customer = store.newName("member");
    const { data } = await store.post("issue", { sale, customer }, `/sales/${sale}/admissions`, { customer });
    const claim = { customer, ticket: data?.ticket, lines: [{ name: "Pin", quantity: 1 }] };
    await Promise.all([store.orderOrHold(claim, 1), store.orderOrHold(claim, 1)]);
  }

  async function pauseOffers(): Promise<void> {
    const set = (paused: boolean) => store.change("PATCH", "/waiting-list/offers", { paused });
    await set(true);
    await store.waitRandomTime(2_000);
    await set(false);
  }

  function startBuyer(sale: string, i: number): Promise<void> {
    const customer = `fan-${i}`;
    return store.runClient(`${customer} in ${sale}`, async () => {
      await store.waitRandomTime(i < earlyBuyerCount ? 2_000 : 12_000);
      const earlier = schedule.chance(0.3) ? tickets.get(customer) : undefined;
      tickets.set(customer, await queueAndBuy(services, sale, customer, earlier));
    });
  }

  /** Lets the sale run for a while. Sometimes pauses it, restocks, or buys as an administrator. */
  async function superviseSale(sale: string): Promise<void> {
    for (let rounds = schedule.pick([5, 14, 22]); rounds > 0 && !clients.isStopped; rounds--) {
      await store.waitRandomTime(3_000);
      const name = schedule.pick(saleItemNames);
      const deed = schedule.pick(["pause", "restock", "restock", "buy", "nothing", "nothing"]);
      if (deed === "restock") await editItem(name, { delta: 1 });
      if (deed === "buy")
        await store.orderOrHold(
          { customer: store.newName("staff"), lines: [{ name, quantity: 1 }], skipQueue: true },
          1,
          withOperatorToken,
        );
      if (deed !== "pause") continue;
      await sendSaleRequest(sale, jsonRequest("POST", `/sales/${sale}/pause`, {}));
      await store.waitRandomTime(2_500);
      await sendSaleRequest(sale, jsonRequest("POST", `/sales/${sale}/resume`, {}));
    }
  }

  async function sendSaleRequest(sale: string, request: Request): Promise<void> {
    const { error } = await store.sendUntilAnswered("sale", { sale }, request);
    if (error !== undefined) throw new Error(`${request.method} ${request.url} was refused: ${error.reason}`);
  }

  async function editItem(name: string, fields: object): Promise<void> {
    await store.change("PATCH", clients.itemPath(name), fields);
  }

  return {
    async runSales(): Promise<void> {
      while (!clients.isStopped) {
        const sale = store.newName("drop");
        const presale = schedule.chance(0.3);
        const opensAt = new Date(epochMs + schedule.now + schedule.between(0, 4_000)).toISOString();
        const pace = schedule.pick(saleAdmissionOptions);
        await sendSaleRequest(
          sale,
          jsonRequest("POST", "/sales", {
            name: sale,
            ...saleListing,
            opensAt: presale ? "2100-01-01T00:00:00Z" : opensAt,
            admissionSeconds,
            presale,
            ...pace,
          }),
        );
        if (presale) {
          await sellInPresale(sale);
          await sendSaleRequest(sale, jsonRequest("PATCH", `/sales/${sale}`, { opensAt }));
        }
        const buyers = Array.from({ length: earlyBuyerCount + lateBuyerCount }, (_, i) =>
          startBuyer(sale, i),
        );
        await sendSaleRequest(sale, { method: "GET", url: `/sales/${sale}` });
        await superviseSale(sale);
        // The last sale must admit everyone in its queue before the run ends. Limiting admissions by the scarcest item
        // lets in one buyer at a time, which takes too long. So limit them by the total stock instead.
        if (clients.isStopped && pace.pacing)
          await sendSaleRequest(sale, jsonRequest("PATCH", `/sales/${sale}`, { pacing: "total" }));
        if (clients.isStopped) await Promise.all(buyers);
        await sendSaleRequest(sale, jsonRequest("POST", `/sales/${sale}/end`, {}));
        // Try to buy the sale's leftover units right away. The market may refuse, because it keeps them for customers on
        // the waiting lists, who get their offers at the next tick.
        for (const name of saleItemNames) void store.runClient("regular", () => regulars.shopOnce(name));
        await store.waitRandomTime(3_000);
        for (const name of saleItemNames) await editItem(name, { delta: schedule.between(1, 2) });
      }
    },

    async makeRandomChange(): Promise<void> {
      if (schedule.chance(0.15)) return pauseOffers();
      if (schedule.chance(0.7))
        return editItem(schedule.pick(Object.keys(scarceItems)), {
          priceMinor: schedule.between(100, 999),
        });
      await editItem("Vinyl-red", { retired: true });
      await store.waitRandomTime(2_000);
      await editItem("Vinyl-red", { retired: false });
      return regulars.shopOnce("Vinyl-red");
    },
  };
}
