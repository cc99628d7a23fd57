/**
 * Some simulated runs include a mail-order shop, whose clients pay, ship, count stock, return, refund and exchange.
 * They work in rounds. The requests of a round are sent concurrently, and are repeated until they are answered. Then
 * the model (model-shop.ts) applies the answers in log order, so that the next round knows the current stock.
 *
 * The features' own tests cover what is not simulated: counts in files, free goods, exchanges under limits or in sales,
 * erasure, and the report's single days.
 */
import { assert } from "../../../src/lib/assert.ts";
import { type ItemDefinition, toStockFields } from "../../../src/market/definition/definition.ts";
import type { Sender } from "../../sim/market/clients.ts";
import { isBlockedByImport, replyPosition } from "../../sim/market/retried-write.ts";
import {
  type Participant,
  type Simulation,
  type SimulationContext,
  shareOfSeeds,
  toUses,
} from "../../sim/market/simulated-feature.ts";
import {
  isTransient,
  okBody,
  type Page,
  readFeed,
  retryMs,
  untilAnswered,
} from "../../sim/market/until-answered.ts";
import { epochMs } from "../../sim/modules/clock.ts";
import type { Outcome, Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
import { seedUsesApiKeys } from "../access/simulation.ts";
import { hasLinkedItems } from "../items/locations/simulation.ts";
import { hasSaleDates } from "../items/simulation.ts";
import { sellsScarceGoods } from "../waiting-room/simulation.ts";
import { operatorToken, withOperatorToken } from "../waiting-room/storefront.ts";
import { bookkeepingSituations, createBookkeeper } from "./bookkeeper.ts";
import { drawParcelTable, drawRound } from "./draw-actions.ts";
import { type Action, type ReplyData, shopItemNames, shopItems } from "./model-actions.ts";
import { checkFeed, type FeedChange } from "./model-feed.ts";
import { createShopModel, type ReportTotal } from "./model-shop.ts";
import { createReceivingClerk, deliverySituations } from "./receiving-clerk.ts";
import { parcelImportRequest, requestForAction } from "./requests.ts";

/**
 * Coverage goals: situations that simulated runs must reach. Each is keyed by the kind of an accepted action, or by the
 * reason for a refusal.
 */
const situations: Readonly<Record<string, string>> = {
  pay: "a hold was paid with its grand total",
  count: "a shelf was counted",
  ship: "units were shipped",
  track: "a tracking text was corrected",
  undo: "a fulfillment was undone",
  return: "a return was refunded",
  exchange: "units were exchanged",
  refund: "money was refunded without goods",
  correct: "a refund was corrected",
  cancel: "a cancellation refunded the rest",
  edit: "an order's metadata was changed",
  "customer-limit": "a limit that covers bundles refused a basket",
  "offer-mismatch": "an exchange was refused another customer's offer",
  "order-fulfilled": "a shipped order could not be cancelled",
  "fulfillment-returned": "a returned parcel could not be undone",
  "order-changed": "an overtaken change of an order was refused",
  "already-corrected": "a refund could not be corrected twice",
  "refund-too-large": "a refund would have exceeded the payment",
};

const furtherSituations = {
  offerExchanged: "units were exchanged for an offer",
  freed: "a correction freed money",
  reallocated: "a refund was allocated anew",
  paidElsewhere: "a refund was paid elsewhere",
  importRepeated: "a parcel was imported again",
} as const;

/** Counted, but no coverage goal: so few seeds have both a shop and an upgrade that a correct set of runs may miss it. */
const oldRulesSituation = "the mail-order shop was answered under the old rules";

/**
 * The seeds whose runs may include a mail-order shop. Runs with linked items, scarce goods, API keys or
 * sale dates never do. With sale dates, the simulated clocks may be off by more than the period that the shop's sales
 * report covers.
 */
const drawsMailOrderShop = shareOfSeeds(0.35, 0x73_686987);

export const hasMailOrderShop = (seed: number): boolean =>
  ![hasLinkedItems, seedUsesApiKeys, hasSaleDates, sellsScarceGoods].some((has) => has(seed)) &&
  drawsMailOrderShop(seed);

const items = shopItemNames.map((name): ItemDefinition => {
  const { priceMinor, stock = {}, uses, isHandedOver, maxPerCustomer } = shopItems[name];
  const limit = maxPerCustomer && ({ maxPerCustomer, coversBundles: true } as const);
  const stocks = Object.entries(stock).map(([location, quantity]) => ({ name: location, quantity }));
  const item = { name, priceMinor, ...toStockFields(stocks) };
  if (uses === undefined)
    return isHandedOver ? item : { ...item, terms: { requiresShipping: true, ...limit } };
  return { ...item, hasNoStock: true, uses: toUses({ [uses.name]: uses.units }) };
});

export const simulation: Simulation = {
  situations: [situations, furtherSituations, deliverySituations, bookkeepingSituations].flatMap((table) =>
    Object.values(table),
  ),
  items: (seed) => (hasMailOrderShop(seed) ? items : []),
  locations: (seed) => (hasMailOrderShop(seed) ? [{ name: "annex", sells: true }] : []),
  frontendSettings: (seed) => (hasMailOrderShop(seed) ? { localToken: operatorToken } : {}),
  join: (scene) => (hasMailOrderShop(scene.seed) ? joinWithMailOrderShop(scene) : {}),
};

const mailOrderClientId = 6_000_000;
const roundPauseMsMax = 600;
/**
 * The timeout starts at this value, and grows by the same amount with each retry, up to a limit. Early attempts time
 * out quickly because a round waits for its slowest request.
 */
const timeoutStepMs = 500;
const repeatChance = 0.1;
const importChance = 0.3;
const deliveryChance = 0.2;
const bookkeepingChance = 0.3;
/** An upgrade may end only after the clients were stopped. The shop then still works this long under the new rules. */
const roundsAfterUpgradeMin = 6;
const yearMs = 365 * 86_400_000;

function joinWithMailOrderShop(scene: SimulationContext<string>): Participant {
  const { clients, reached, newRulesPosition } = scene;
  const { schedule, http, ports } = clients;
  const shop = createShopModel();
  const bookkeeper = createBookkeeper(scene, { sendOnce, sendUntilAnswered }, shop);
  const receivingClerk = createReceivingClerk(scene, sendUntilAnswered);
  const hasNewRules = (): boolean => Number.isFinite(newRulesPosition());
  let isRunning = true;

  async function runRounds(): Promise<void> {
    let roundsLeft = newRulesPosition() === 0 ? 0 : roundsAfterUpgradeMin;
    while (!clients.isStopped || roundsLeft > 0) {
      if (hasNewRules()) roundsLeft--;
      const calls = await Promise.all(drawRound(schedule, shop).map((action) => sendAction(action)));
      for (const { action, answer, position } of calls.sort((a, b) => a.position - b.position)) {
        const rules = position < newRulesPosition() ? "old" : "new";
        shop.applyAnswer(action, answer, rules);
        if (rules === "old") reached(oldRulesSituation);
        const situation = situations[typeof answer === "string" ? answer : action.kind];
        if (situation !== undefined) reached(situation);
        if (typeof answer === "string") continue;
        if ("offer" in action) reached(furtherSituations.offerExchanged);
        if (action.kind === "correct" && answer.refunds?.at(-1)?.freedBy) reached(furtherSituations.freed);
        if (action.kind === "correct" && action.correction.reallocate) reached(furtherSituations.reallocated);
        if ("mark" in action && action.mark.paidElsewhere) reached(furtherSituations.paidElsewhere);
      }
      if (schedule.chance(importChance)) await importParcels();
      if (schedule.chance(deliveryChance)) await receivingClerk.work(shop.shelf);
      await checkStockLevels();
      await Promise.all([keepBooks(), http.wait(schedule.random() * roundPauseMsMax)]);
    }
    isRunning = false;
  }

  async function keepBooks(): Promise<void> {
    // After an upgrade, the manual tells staff to look through the unchecked purchases.
    if (hasNewRules() && shop.uncheckedOrders.size > 0 && schedule.chance(0.5))
      return await bookkeeper.workOn(schedule.pick([...shop.uncheckedOrders]));
    const numbers = [...shop.orders.keys()];
    if (numbers.length === 0 || !schedule.chance(bookkeepingChance)) return;
    await bookkeeper.workOn(schedule.pick(numbers));
  }

  async function sendAction(
    action: Action,
  ): Promise<{ action: Action; answer: ReplyData | string; position: number }> {
    const [request, key, start] = [
      requestForAction(clients, action),
      clients.newIdempotencyKey(),
      http.nowNs,
    ];
    // Sometimes send the request twice, as if the first answer had been lost.
    if (schedule.chance(repeatChance)) await sendUntilAnswered(request, key);
    const reply = await sendUntilAnswered(request, key);
    const { status, body } = reply;
    assert(
      [200, 404, 409].includes(status) || body.includes('"field":"location"'),
      () => `${JSON.stringify(action)} was answered ${status} ${body}`,
    );
    const position = replyPosition(reply);
    if (status !== 200) return { action, answer: JSON.parse(body).error.reason, position };
    const answer: ReplyData = JSON.parse(body).data;
    // Record these actions in the history of all clients too. Otherwise the history checkers could not explain every
    // order number and cancellation.
    if (["order", "pay", "exchange", "cancel"].includes(action.kind)) {
      const lines = answer.lines.map(({ name: item, quantity }) => ({ item, quantity }));
      const asked = {
        client: mailOrderClientId,
        op: action.kind === "cancel" ? "cancel" : "order",
        side: "buy",
        lines,
      } as const;
      clients.record({ ...asked, start, end: http.nowNs, status, position, number: answer.number });
    }
    return { action, answer, position };
  }

  /**
   * Imports a table of parcels. It runs between rounds, because an import's reply has no log position by which the
   * model could order it among concurrent actions.
   */
  async function importParcels(): Promise<void> {
    const rows = drawParcelTable(schedule, shop);
    if (rows.length === 0) return;
    const { status, body } = await sendUntilAnswered(parcelImportRequest(rows));
    assert(status === 200, () => `${JSON.stringify(rows)} was answered ${status} ${body}`);
    shop.applyImportSummary(rows, JSON.parse(body).data);
    if (rows.length > 1) reached(furtherSituations.importRepeated);
  }

  async function checkStockLevels(): Promise<void> {
    const stocked = shopItemNames.filter((name) => shopItems[name].stock !== undefined);
    await Promise.all(
      stocked.map(async (name) => shop.checkStock(name, await readData(clients.itemPath(name)))),
    );
  }

  async function readData<Data>(url: string): Promise<Data> {
    return (await getJson<Data>(url)).data;
  }

  /**
   * Reads all pages of a list. It follows `next`, because a page may have fewer rows than `limit` without
   * being the last.
   */
  async function readPages<Row>(
    url: string,
    cursor: "before" | "after",
    start = "",
  ): Promise<readonly Row[]> {
    const { data, next } = await getJson<readonly Row[]>(url + start);
    return next ? [...data, ...(await readPages<Row>(url, cursor, `&${cursor}=${next}`))] : data;
  }

  async function getJson<Data>(url: string): Promise<Page<Data>> {
    return okBody(await sendUntilAnswered({ method: "GET", url }), url);
  }

  function sendOnce(request: Request, key?: string, attempt = 1): Promise<Outcome> {
    const sender: Sender = (port, keyed, timeoutMs) =>
      http.request(port, withOperatorToken(keyed), Math.min(timeoutMs, attempt * timeoutStepMs));
    return clients.send(schedule.pick(ports), { ...request, sender }, key);
  }

  function sendUntilAnswered(request: Request, key?: string): Promise<Reply> {
    const send = (attempt: number) => sendOnce(request, key, attempt);
    const isRetryable = (reply: Reply): boolean =>
      isTransient(reply) || (key === undefined && isBlockedByImport(reply));
    return untilAnswered(send, () => clients.waitToRetry(schedule.random() * retryMs), isRetryable);
  }

  return {
    ownItems: shopItemNames,
    slowsShoppers: 3,
    start(): void {
      void runRounds();
    },

    unfinished(): string | undefined {
      return isRunning ? "the mail-order shop waits for an answer" : undefined;
    },

    async readEverything(): Promise<void> {
      const day = (offsetMs: number): string => new Date(epochMs + offsetMs).toISOString().slice(0, 10);
      const report = `/reports/sales?from=${day(-yearMs)}&to=${day(yearMs)}`;
      await Promise.all([
        checkStockLevels(),
        bookkeeper.checkEverything(),
        ...["unfulfilled", "partial", "fulfilled"].map(async (state) =>
          shop.checkOrderList(state, await readPages(`/orders?fulfillment=${state}&limit=1000`, "before")),
        ),
        ...[...shop.orders.keys()].map(async (number) =>
          shop.checkOrder(await readData(`/orders/${number}`)),
        ),
      ]);
      shop.checkReport((await readData<{ total: ReportTotal }>(report)).total);
      checkFeed(shop.orders, await readFeed<FeedChange>(getJson));
      if (bookkeeper.hasMovedMoney)
        bookkeeper.checkCashBook(await readPages("/reports/cash-book?limit=1000", "after"));
    },
  };
}
