/**
 * The simulated operator, who runs one sale after another. Meanwhile it changes the prices of the low-stock items,
 * retires an item for a while, and pauses waiting-list offers.
 */
import { jsonRequest } from "../../sim/market/writes.ts";
import { epochMs } from "../../sim/modules/clock.ts";
import type { Request } from "../../sim/modules/http.ts";
import { admissionSeconds, Buyer, type SaleServices } from "./buyers.ts";
import { saleItemNames, saleListing, scarceItems } from "./model-goods.ts";
import { type Storefront, withOperatorToken } from "./storefront.ts";

const earlyBuyerCount = 10;
const lateBuyerCount = 6;
const saleAdmissionOptions = [{}, {}, { unitsPerBuyer: 1, pacing: "scarcest" }, { unitsPerBuyer: 2 }];

export class Seller {
  readonly #services: SaleServices;
  readonly #storefront: Storefront;
  /** The waiting-room tickets of the most recent sale, keyed by customer. */
  readonly #tickets = new Map<string, string>();

  constructor(shop: SaleServices) {
    this.#services = shop;
    this.#storefront = shop.store;
  }

  async runSales(): Promise<void> {
    const store = this.#storefront;
    const { clients } = store;
    while (!clients.isStopped) {
      const sale = store.newName("drop");
      const presale = clients.schedule.chance(0.3);
      const opensAt = new Date(
        epochMs + clients.schedule.now + clients.schedule.between(0, 4_000),
      ).toISOString();
      const pace = clients.schedule.pick(saleAdmissionOptions);
      await this.#sendSaleRequest(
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
        await this.#sellInPresale(sale);
        await this.#sendSaleRequest(sale, jsonRequest("PATCH", `/sales/${sale}`, { opensAt }));
      }
      const buyers = Array.from({ length: earlyBuyerCount + lateBuyerCount }, (_, i) =>
        this.#startBuyer(sale, i),
      );
      await this.#sendSaleRequest(sale, { method: "GET", url: `/sales/${sale}` });
      await this.#superviseSale(sale);
      // The last sale must admit everyone in its queue before the run ends. Limiting admissions by the scarcest item
      // lets in one buyer at a time, which takes too long. So limit them by the total stock instead.
      if (clients.isStopped && pace.pacing)
        await this.#sendSaleRequest(sale, jsonRequest("PATCH", `/sales/${sale}`, { pacing: "total" }));
      if (clients.isStopped) await Promise.all(buyers);
      await this.#sendSaleRequest(sale, jsonRequest("POST", `/sales/${sale}/end`, {}));
      // Try to buy the sale's leftover units right away. The market may refuse, because it keeps them for customers on
      // the waiting lists, who get their offers at the next tick.
      for (const name of saleItemNames)
        void store.runClient("regular", () => this.#services.regulars.shopOnce(name));
      await store.waitRandomTime(3_000);
      for (const name of saleItemNames) await this.#editItem(name, { delta: clients.schedule.between(1, 2) });
    }
  }

  async makeRandomChange(): Promise<void> {
    const store = this.#storefront;
    const { schedule } = store.clients;
    if (schedule.chance(0.15)) return this.#pauseOffers();
    if (schedule.chance(0.7))
      return this.#editItem(schedule.pick(Object.keys(scarceItems)), {
        priceMinor: schedule.between(100, 999),
      });
    await this.#editItem("Vinyl-red", { retired: true });
    await store.waitRandomTime(2_000);
    await this.#editItem("Vinyl-red", { retired: false });
    return this.#services.regulars.shopOnce("Vinyl-red");
  }

  /**
   * Admits one customer before the sale opens (a presale). The customer tries to use that admission for two holds at
   * once. The hold expires after a second, so its unit goes back to the buyers in the queue.
   */
  async #sellInPresale(sale: string): Promise<void> {
    const store = this.#storefront;
    const customer = store.newName("member");
    const { data } = await store.sendUntilAnswered(
      "issue",
      { sale, customer },
      jsonRequest("POST", `/sales/${sale}/admissions`, { customer }),
    );
    const claim = { customer, ticket: data?.ticket, lines: [{ name: "Pin", quantity: 1 }] };
    await Promise.all([store.orderOrHold(claim, 1), store.orderOrHold(claim, 1)]);
  }

  async #pauseOffers(): Promise<void> {
    const set = (paused: boolean) =>
      this.#storefront.sendUntilAnswered(
        "other",
        {},
        jsonRequest("PATCH", "/waiting-list/offers", { paused }),
      );
    await set(true);
    await this.#storefront.waitRandomTime(2_000);
    await set(false);
  }

  #startBuyer(sale: string, i: number): Promise<void> {
    const store = this.#storefront;
    const customer = `fan-${i}`;
    return store.runClient(`${customer} in ${sale}`, async () => {
      await store.waitRandomTime(i < earlyBuyerCount ? 2_000 : 12_000);
      const earlier = store.clients.schedule.chance(0.3) ? this.#tickets.get(customer) : undefined;
      this.#tickets.set(customer, await new Buyer(this.#services, sale, customer).queueAndBuy(earlier));
    });
  }

  /** Lets the sale run for a while. Sometimes pauses it, restocks, or buys as an administrator. */
  async #superviseSale(sale: string): Promise<void> {
    const store = this.#storefront;
    const { clients } = store;
    const { schedule } = clients;
    for (let rounds = schedule.pick([5, 14, 22]); rounds > 0 && !clients.isStopped; rounds--) {
      await store.waitRandomTime(3_000);
      const name = schedule.pick(saleItemNames);
      const deed = schedule.pick(["pause", "restock", "restock", "buy", "nothing", "nothing"]);
      if (deed === "restock") await this.#editItem(name, { delta: 1 });
      if (deed === "buy")
        await store.orderOrHold(
          { customer: store.newName("staff"), lines: [{ name, quantity: 1 }] },
          1,
          withOperatorToken,
        );
      if (deed !== "pause") continue;
      await this.#sendSaleRequest(sale, jsonRequest("POST", `/sales/${sale}/pause`, {}));
      await store.waitRandomTime(2_500);
      await this.#sendSaleRequest(sale, jsonRequest("POST", `/sales/${sale}/resume`, {}));
    }
  }

  async #sendSaleRequest(sale: string, request: Request): Promise<void> {
    const { error } = await this.#storefront.sendUntilAnswered("sale", { sale }, request);
    if (error !== undefined) throw new Error(`${request.method} ${request.url} was refused: ${error.reason}`);
  }

  async #editItem(name: string, fields: object): Promise<void> {
    await this.#storefront.sendUntilAnswered(
      "other",
      {},
      jsonRequest("PATCH", this.#storefront.clients.itemPath(name), fields),
    );
  }
}
