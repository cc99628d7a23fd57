/**
 * Simulated buyers for the demo, so that there is a queue and the stock counter moves. They send the same requests as
 * the shop's web page.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { BazaarClient } from "bazaar";

const pauseRandomly = (): Promise<void> => sleep(2_000 + 10_000 * Math.random());

/**
 * Simulates one buyer, who waits in the queue and then holds a random shoe size. Two in three buyers pay at the mock
 * Stripe server, and the others release their hold.
 */
export async function simulateBuyer(shopUrl: string): Promise<void> {
  const [cookie = ""] = (await fetch(shopUrl)).headers.getSetCookie().map((line) => line.split(";")[0]);
  const askShop = (method: string, path: string) =>
    fetch(`${shopUrl}${path}`, { method, headers: { cookie } });
  const session = (await (await askShop("GET", "/session")).json()) as Record<
    "url" | "token" | "sale",
    string
  >;
  const market = new BazaarClient({ url: session.url, token: session.token, connections: 1 });
  try {
    const turn = await market.waitInQueue(session.sale);
    if (turn.kind !== "admitted") return;
    await pauseRandomly();
    const sizes = (await market.allItems()).filter(({ quantity }) => quantity > 0);
    const size = sizes[Math.floor(Math.random() * sizes.length)];
    const basket = size && (await market.hold({ name: size.name, quantity: 1, ticket: turn.ticket }));
    if (basket?.kind !== "held") return;
    await pauseRandomly();
    if (Math.random() < 1 / 3) return void (await market.releaseHold(basket.hold.id));
    const checkout = await (await askShop("POST", `/checkout?hold=${basket.hold.id}`)).text();
    await fetch(checkout, { method: "POST", body: "method=card", redirect: "manual" });
  } finally {
    market.close();
  }
}
