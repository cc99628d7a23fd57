/**
 * The simulated operator, who runs one sale after another. Meanwhile it changes the prices of the scarce goods, retires
 * an item for a while, and pauses waiting-list offers.
 */
import { jsonRequest } from "../../sim/market/writes.ts";
import { epochMs } from "../../sim/modules/clock.ts";
import type { Request } from "../../sim/modules/http.ts";
import { admissionSeconds, Buyer, type Shop } from "./buyers.ts";
import { goods, saleListing, saleStocks } from "./model-goods.ts";
import { asOperator, type Storefront } from "./storefront.ts";

const earlyBuyers = 10;
const lateBuyers = 6;
const paces = [{}, {}, { unitsPerBuyer: 1, pacing: "scarcest" }, { unitsPerBuyer: 2 }];

export class Seller {
  readonly #shop: Shop;
  readonly #store: Storefront;
  /** The tickets of the last sale, keyed by customer. */
  readonly #tickets = new Map<string, string>();

  constructor(shop: Shop) {
    this.#shop = shop;
    this.#store = shop.store;
  }

  async runSales(): Promise<void> {
    const store = this.#store;
    const { clients } = store;
    while (!clients.isStopped) {
      const sale = store.newName("drop");
      const presale = clients.schedule.chance(0.3);
      const opensAt = new Date(
        epochMs + clients.schedule.now + clients.schedule.between(0, 4_000),
      ).toISOString();
      const pace = clients.schedule.pick(paces);
      await this.#ask(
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
        await this.#sellToMember(sale);
        await this.#ask(sale, jsonRequest("PATCH", `/sales/${sale}`, { opensAt }));
      }
      const buyers = Array.from({ length: earlyBuyers + lateBuyers }, (_, i) => this.#bringBuyer(sale, i));
      await this.#ask(sale, { method: "GET", url: `/sales/${sale}` });
      await this.#supervise(sale);
      // The last sale must serve its whole queue. Pacing by the scarcest item admits one buyer at a time and would take
      // too long, so switch to pacing by total stock.
      if (clients.isStopped && pace.pacing)
        await this.#ask(sale, jsonRequest("PATCH", `/sales/${sale}`, { pacing: "total" }));
      if (clients.isStopped) await Promise.all(buyers);
      await this.#ask(sale, jsonRequest("POST", `/sales/${sale}/end`, {}));
      // Try to buy the sale's leftover units right away. The market may withhold them for the waiting lists, until the
      // next tick makes the offers.
      for (const name of saleStocks) void store.run("regular", () => this.#shop.regulars.shop(name));
      await store.pause(3_000);
      for (const name of saleStocks) await this.#edit(name, { delta: clients.schedule.between(1, 2) });
    }
  }

  async changeTerms(): Promise<void> {
    const store = this.#store;
    const { schedule } = store.clients;
    if (schedule.chance(0.15)) return this.#pauseOffers();
    if (schedule.chance(0.7))
      return this.#edit(schedule.pick(Object.keys(goods)), { priceMinor: schedule.between(100, 999) });
    await this.#edit("Vinyl-red", { retired: true });
    await store.pause(2_000);
    await this.#edit("Vinyl-red", { retired: false });
    return this.#shop.regulars.shop("Vinyl-red");
  }

  /**
   * Issues a presale admission to a member, who tries to use it for two holds at once. The hold expires after a second,
   * which leaves the unit to the queue.
   */
  async #sellToMember(sale: string): Promise<void> {
    const store = this.#store;
    const customer = store.newName("member");
    const { data } = await store.ask(
      "issue",
      { sale, customer },
      jsonRequest("POST", `/sales/${sale}/admissions`, { customer }),
    );
    const claim = { customer, ticket: data?.ticket, lines: [{ name: "Pin", quantity: 1 }] };
    await Promise.all([store.claim(claim, 1), store.claim(claim, 1)]);
  }

  async #pauseOffers(): Promise<void> {
    const set = (paused: boolean) =>
      this.#store.ask("other", {}, jsonRequest("PATCH", "/waiting-list/offers", { paused }));
    await set(true);
    await this.#store.pause(2_000);
    await set(false);
  }

  #bringBuyer(sale: string, i: number): Promise<void> {
    const store = this.#store;
    const customer = `fan-${i}`;
    return store.run(`${customer} in ${sale}`, async () => {
      await store.pause(i < earlyBuyers ? 2_000 : 12_000);
      const earlier = store.clients.schedule.chance(0.3) ? this.#tickets.get(customer) : undefined;
      this.#tickets.set(customer, await new Buyer(this.#shop, sale, customer).queue(earlier));
    });
  }

  /** Lets the sale run for a while. Sometimes pauses it, restocks, or buys as an administrator. */
  async #supervise(sale: string): Promise<void> {
    const store = this.#store;
    const { clients } = store;
    const { schedule } = clients;
    for (let rounds = schedule.pick([5, 14, 22]); rounds > 0 && !clients.isStopped; rounds--) {
      await store.pause(3_000);
      const name = schedule.pick(saleStocks);
      const deed = schedule.pick(["pause", "restock", "restock", "buy", "nothing", "nothing"]);
      if (deed === "restock") await this.#edit(name, { delta: 1 });
      if (deed === "buy")
        await store.claim(
          { customer: store.newName("staff"), lines: [{ name, quantity: 1 }] },
          1,
          asOperator,
        );
      if (deed !== "pause") continue;
      await this.#ask(sale, jsonRequest("POST", `/sales/${sale}/pause`, {}));
      await store.pause(2_500);
      await this.#ask(sale, jsonRequest("POST", `/sales/${sale}/resume`, {}));
    }
  }

  async #ask(sale: string, request: Request): Promise<void> {
    const { error } = await this.#store.ask("sale", { sale }, request);
    if (error !== undefined) throw new Error(`${request.method} ${request.url} was refused: ${error.reason}`);
  }

  async #edit(name: string, fields: object): Promise<void> {
    await this.#store.ask("other", {}, jsonRequest("PATCH", this.#store.clients.pathOf(name), fields));
  }
}
