/**
 * The buyer's state and actions in the shop's web page. The basket (a hold), the order and the waiting-list entry are
 * read from the market, so a reload or a second tab shows the same state. Only the queue ticket is stored in the
 * browser.
 */
import {
  BazaarClient,
  type Hold,
  type LiveItem,
  type Order,
  type QueueReply,
  type Sale,
  type WaitingListEntry,
} from "bazaar";

interface BuyerSession {
  readonly customer: string;
  readonly token: string;
  readonly url: string;
  readonly shopUrl: string;
  readonly sale: string;
  readonly now: number;
}

export interface BuyerState {
  readonly stock: readonly LiveItem[];
  /** The latest reply from the sale's queue, and the time `at` which it arrived. */
  readonly queue?: (QueueReply & { readonly at: number }) | undefined;
  readonly entry?: WaitingListEntry | undefined;
  readonly hold?: Hold | undefined;
  readonly order?: Order | undefined;
}

const basketSeconds = 300;
const refreshIntervalMs = 2_000;

async function callShopServer(method: "GET" | "POST", path: string): Promise<string> {
  const reply = await fetch(path, { method });
  if (!reply.ok) throw new Error(await reply.text());
  return await reply.text();
}

const signIn = async (): Promise<BuyerSession> => JSON.parse(await callShopServer("GET", "/session"));

const refusalTexts: Readonly<Record<string, string>> = {
  "insufficient-stock": "Somebody was faster. Choose another size, or join the waiting list.",
  "customer-limit": "Everybody gets one pair at most.",
  "not-admitted": "Your turn has passed. Please join the queue again.",
  "item-available": "This size has just come back.",
};

/** If the market refused a request, throws an error whose message can be shown to the buyer. */
function throwIfRefused(result: {
  readonly kind: string;
  readonly reason?: string;
  readonly message?: string;
}): void {
  if (result.kind === "refused") throw new Error(refusalTexts[result.reason ?? ""] ?? result.message);
}

export type Buyer = Awaited<ReturnType<typeof connectBuyer>>;

/** Signs the buyer in, loads the sale, and returns the buyer's actions. Calls `show` whenever the state changes. */
export async function connectBuyer(show: (change: Partial<BuyerState>) => void) {
  const session = await signIn();
  // The market answers only pages of the shop's own origin, and `localhost` is a different origin from `127.0.0.1`.
  if (location.origin !== new URL(session.shopUrl).origin) location.replace(session.shopUrl);
  const clockErrorMs = session.now - Date.now();
  const now = (): number => Date.now() + clockErrorMs;
  const market = new BazaarClient({ url: session.url, token: async () => (await signIn()).token });
  const found = await market.sale(session.sale);
  if (found.kind === "missing") throw new Error("Nothing is on sale at the moment.");
  const sale: Sale = found.sale;
  const [product = ""] = sale.products;
  const sizes = await market.allItems({ product });

  async function followStock(): Promise<void> {
    for await (const { items } of market.liveStock({ product })) show({ stock: items });
  }
  // If the live stock stream fails, the page shows no stock counter, but buying still works.
  followStock().catch(console.warn);

  const ticketKey = `ticket ${sale.seedHash} ${session.customer}`;
  const ticket = (): string | undefined => localStorage.getItem(ticketKey) ?? undefined;
  let queueing = new AbortController();

  async function joinQueue(): Promise<void> {
    queueing.abort();
    queueing = new AbortController();
    const { signal } = queueing;
    const onProgress = (reply: QueueReply): void => {
      localStorage.setItem(ticketKey, reply.ticket);
      show({ queue: { ...reply, at: now() } });
    };
    try {
      throwIfRefused(await market.waitInQueue(sale.name, { ticket: ticket(), signal, onProgress }));
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  function leaveQueue(): void {
    queueing.abort();
    localStorage.removeItem(ticketKey);
    show({ queue: undefined });
  }

  let refreshes = 0;
  let isExpecting = false;

  /**
   * Reloads the buyer's waiting-list entry, hold and order. An entry turns into a hold, and a hold into an order.
   * Reading them in the same sequence finds at least one, even if the purchase advances between two reads.
   */
  async function refresh(): Promise<void> {
    const number = ++refreshes;
    const [entry] = (await market.waitingList()).entries;
    const [hold] = (await market.holds()).holds;
    // Ignore orders with a return. Each order in this shop is for one pair of shoes, so nothing is left of it after a
    // return.
    const order = (await market.orders({ status: "filled" })).orders.find(
      ({ returns }) => returns.length === 0,
    );
    if (number !== refreshes) return;
    isExpecting = entry !== undefined || hold !== undefined;
    if (isExpecting || order !== undefined) leaveQueue();
    show({ entry, hold, order });
  }

  async function change(request: Promise<{ readonly kind: string }>): Promise<void> {
    const result = await request;
    await refresh();
    throwIfRefused(result);
  }

  const refreshQuietly = (): void => void refresh().catch(() => {});
  setInterval(() => isExpecting && refreshQuietly(), refreshIntervalMs);
  document.addEventListener("visibilitychange", () => document.hidden || refreshQuietly());
  await refresh();

  return {
    product,
    sizes,
    opensAt: Date.parse(sale.opensAt),
    hasTicket: ticket() !== undefined,
    /** Returns the current time by the clock of the shop's server, because the buyer's own clock may be wrong. */
    now,
    joinQueue,
    reserve: (name: string) =>
      change(market.hold({ name, quantity: 1, expiresIn: basketSeconds, ticket: ticket() })),
    release: ({ id }: Hold) => change(market.releaseHold(id)),
    joinList: (name: string) => change(market.joinWaitingList({ name })),
    leaveList: ({ id }: WaitingListEntry) => change(market.leaveWaitingList(id)),
    pay: async ({ id }: Hold) => location.assign(await callShopServer("POST", `/checkout?hold=${id}`)),
    cancel: ({ number }: Order) => callShopServer("POST", `/cancel?order=${number}`).then(refresh),
  };
}
