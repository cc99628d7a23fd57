/**
 * 200 buyers compete for the 150 units of Golden Needle in the shop of docs/build/own-shop.md. Some pay, some change their
 * minds, and some just leave. Copy this into the shop's folder, and run it with `CHECKOUT_KEY` at a restored copy of the
 * market (docs/build/rehearse-a-sale.md). The sum that it prints stays the same if the leader is killed meanwhile.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { BazaarClient, signBuyerToken } from "bazaar";

const url = "http://127.0.0.1:8001";
const secret = process.env.CHECKOUT_KEY;
const client = new BazaarClient({ url, token: secret });
const name = "Golden Needle";
const outcomes = { bought: 0, released: 0, left: 0, refused: 0 };
let sold = 0;

async function stock() {
  const found = await client.item(name);
  if (found.kind === "missing") throw new Error(`there is no ${name}`);
  return found.item;
}

async function shop(number) {
  const customer = `buyer-${number}`;
  const buyer = new BazaarClient({ url, token: () => signBuyerToken({ secret, customer }) });
  const leaves = number % 5 === 0;
  const quantity = 1 + (number % 2);
  await sleep(4_000 * Math.random());
  const basket = await buyer.hold({ name, quantity, expiresIn: leaves ? 3 : 600 });
  if (basket.kind === "refused") return "refused";
  await sleep(1_000 * Math.random());
  if (leaves) return "left";
  if (number % 5 === 1) return (await buyer.releaseHold(basket.hold.id)).kind;
  const { hold } = await client.holdById(basket.hold.id);
  if (hold?.customer !== customer || hold.totalMinor !== quantity * before.priceMinor) return "refused";
  const { id, totalMinor, version } = hold;
  const settled = await client.settlePayment(id, { reference: `payment-${number}`, totalMinor, version });
  if (settled.outcome === "refund" || settled.order.status === "cancelled") return "refused";
  sold += quantity;
  return "bought";
}

const before = await stock();
await Promise.all(Array.from({ length: 200 }, async (_, number) => outcomes[await shop(number)]++));
while ((await stock()).held > 0) await sleep(500);
const { quantity, held } = await stock();
console.log(outcomes);
console.log(
  `${quantity} left + ${held} held + ${sold} sold = ${quantity + held + sold} of ${before.quantity}`,
);
client.close();
