/**
 * The example shop's server. It serves the page, identifies the buyer, and takes payments. The page sends all other
 * requests straight to the market, so the queue and the live stock counter put no load on this server.
 */
import { hash, randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { BazaarClient, type Order, signBuyerToken } from "bazaar";
import { build } from "esbuild";
import { followChanges } from "./changes.ts";
import { startCheckout, startExchangeCheckout } from "./checkout.ts";
import { loadOpenSessions } from "./open-sessions.ts";
import { handleStripeCallback, settleSession } from "./payments.ts";
import { runPayouts } from "./payouts.ts";
import { loadDifference } from "./purchase.ts";
import { settings } from "./settings.ts";

type Reply = readonly [status: number, body: string | Uint8Array, headers?: Record<string, string>];

const callbackBytesMax = 1_000_000;
const market = new BazaarClient({ url: settings.marketUrl, token: settings.marketKey });

const pageDirectory = join(import.meta.dirname, "../page");
const readPageFile = (name: string): Promise<Buffer> => readFile(join(pageDirectory, name));
const pageBundle = await build({
  entryPoints: [join(pageDirectory, "main.tsx")],
  bundle: true,
  format: "esm",
  write: false,
});
const staticFileReplies: Readonly<Record<string, Reply>> = {
  "GET /page.js": [200, pageBundle.outputFiles[0]?.text ?? "", { "content-type": "text/javascript" }],
  "GET /page.css": [200, await readPageFile("page.css"), { "content-type": "text/css" }],
  "GET /shoe.svg": [200, await readPageFile("shoe.svg"), { "content-type": "image/svg+xml" }],
};
const indexHtml = await readPageFile("index.html");
const contentSecurityPolicy = `default-src 'self'; connect-src 'self' ${new URL(settings.marketUrl).origin}; frame-ancestors 'none'`;

/**
 * Derives a customer name from a cookie, so every browser counts as a customer. Replace this with your own sign-in:
 * Bazaar's purchase limits are only as strong as your accounts.
 */
function identifyCustomer(request: IncomingMessage): string | undefined {
  const [, secret] = /(?:^|; )visitor=([\w-]+)/.exec(request.headers.cookie ?? "") ?? [];
  return secret && `guest-${hash("sha256", secret).slice(0, 20)}`;
}

async function findCustomersOwnOrder(
  number: string | null,
  customer: string | undefined,
): Promise<Order | undefined> {
  if (customer === undefined || !/^\d{1,12}$/.test(number ?? "")) return undefined;
  const found = await market.orderByNumber(Number(number));
  return found.kind === "found" && found.order.customer === customer ? found.order : undefined;
}

async function redirectToExchangePayment({ number }: Order): Promise<Reply> {
  const difference = await loadDifference(market, number);
  if (!difference?.unpaidMinor) return [409, "There is nothing to pay here."];
  if (difference.dueMinor === 0)
    return [409, "Your payment is on its way. We will write to you if it fails."];
  const location = await startExchangeCheckout(difference.first, difference.dueMinor);
  return location === undefined
    ? [409, "The difference is too small to charge, so there is nothing to pay."]
    : [303, "", { location }];
}

async function handleRequest(request: IncomingMessage): Promise<Reply> {
  const { pathname, searchParams } = new URL(request.url ?? "", settings.shopUrl);
  const route = `${request.method} ${pathname}`;
  const customer = identifyCustomer(request);
  switch (route) {
    case "GET /": {
      const secure = settings.shopUrl.startsWith("https:") ? "; Secure" : "";
      const cookie = `visitor=${randomUUID()}; HttpOnly; SameSite=Lax; Max-Age=2592000${secure}`;
      const headers = { "content-type": "text/html", "content-security-policy": contentSecurityPolicy };
      return [200, indexHtml, customer === undefined ? { ...headers, "set-cookie": cookie } : headers];
    }
    case "GET /session": {
      if (customer === undefined) return [401, "This shop needs a cookie. Allow it, and reload the page."];
      const token = await signBuyerToken({ secret: settings.marketKey, customer });
      const { marketUrl: url, shopUrl, sale } = settings;
      const session = { customer, token, url, shopUrl, sale, now: Date.now() };
      return [200, JSON.stringify(session), { "content-type": "application/json" }];
    }
    // A browser can send any hold id, so the hold's owner and price are read from the market.
    case "POST /checkout": {
      const id = searchParams.get("hold") ?? "";
      const found = /^[0-9a-f]{32}$/.test(id) ? await market.holdById(id) : undefined;
      if (found?.kind !== "found" || customer === undefined || found.hold.customer !== customer)
        return [404, "This is not your basket."];
      if (found.hold.status !== "active") return [409, `This basket is ${found.hold.status}.`];
      const page = await startCheckout(found.hold);
      return page === undefined ? [409, "This basket costs less than we can charge."] : [200, page];
    }
    case "GET /difference": {
      const order = await findCustomersOwnOrder(searchParams.get("order"), customer);
      if (order === undefined) return [404, "This is not your order."];
      return await redirectToExchangePayment(order);
    }
    case "POST /cancel": {
      const order = await findCustomersOwnOrder(searchParams.get("order"), customer);
      if (order === undefined) return [404, "This is not your order."];
      // The market refuses to cancel a shipped order, unless its units have been returned. This shop refuses after a
      // return too, because cancelling would also refund the shipping cost.
      if (order.returns.length > 0) return [409, "This order has a return. Please write to us."];
      const cancelled = await market.cancelOrder(order.number);
      return cancelled.kind === "refused" ? [409, cancelled.message] : [200, ""];
    }
    // The buyer may return before Stripe's webhook arrives, so settle the payment now. If that fails, the webhook does
    // it.
    case "GET /return": {
      const outcome = await settleSession(market, searchParams.get("session") ?? "").catch(() => "unknown");
      return [303, "", { location: `/#${outcome}` }];
    }
    case "POST /stripe": {
      if (!(Number(request.headers["content-length"]) <= callbackBytesMax))
        return [413, `A callback needs a Content-Length of at most ${callbackBytesMax}.`];
      const isSigned = await handleStripeCallback(
        market,
        await buffer(request),
        `${request.headers["stripe-signature"]}`,
      );
      return isSigned ? [200, ""] : [400, "The signature is wrong or too old. Check STRIPE_WEBHOOK_SECRET."];
    }
    default:
      return staticFileReplies[route] ?? [404, "There is no such page."];
  }
}

createServer((request, response) => {
  void handleRequest(request)
    .catch((error: unknown): Reply => {
      console.error(`${request.method} ${request.url?.split("?")[0]} failed: ${error}`);
      return [500, "The shop cannot do this now. Please try again."];
    })
    .then(([status, body, headers]) =>
      response
        .writeHead(status, { "content-type": "text/plain", "cache-control": "no-store", ...headers })
        .end(body),
    );
}).listen(settings.port, "127.0.0.1", () => console.log(`ready: ${settings.shopUrl}`));

loadOpenSessions();
await Promise.all([followChanges(market), runPayouts(market)]);
