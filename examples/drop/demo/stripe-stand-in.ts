/**
 * A local mock of Stripe, with the API calls that the shop makes, a payment page, and signed callbacks (webhooks). It
 * imitates Stripe's worst-case delivery: it sends every callback twice at once, and on request repeats them in reverse
 * order.
 */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import Stripe from "stripe";
import { checkoutPage, paymentsPage } from "./stand-in-pages.ts";
import {
  type Callback,
  isRefundable,
  netBalanceMinor,
  parseFormMap,
  parseSessionForm,
  type Refund,
  type Session,
  sessionTotalMinor,
  toStripeDisputes,
  toStripePaymentIntent,
  toStripeRefunds,
  toStripeSession,
} from "./stand-in-session.ts";

interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

const callbackRetryMs = 1_000;
const callbackTimeoutMs = 10_000;
/** Stripe's minimum charge in dollars and in euros. */
const minimumChargeMinor = 50;

/** Each promotion code, with the percentage that it takes off the price of the goods. */
const percentOffByCode = new Map([
  ["TEN", 10],
  ["FREE", 100],
]);

const newId = (prefix: string, bytes = 12): string => `${prefix}_${randomBytes(bytes).toString("hex")}`;
const jsonReply = (content: object, status = 200): Reply => ({
  status,
  headers: { "content-type": "application/json" },
  body: JSON.stringify(content),
});
const errorReply = (status: number, code: string, message: string): Reply =>
  jsonReply({ error: { type: "invalid_request_error", code, message } }, status);
const serverErrorReply: Reply = {
  ...jsonReply({ error: { type: "api_error", message: "An unknown error occurred." } }, 500),
  headers: { "content-type": "application/json", "stripe-should-retry": "false" },
};
const listReply = (data: readonly object[]): Reply => jsonReply({ object: "list", data, has_more: false });
const objectOrNotFound = (content: object | null | undefined): Reply =>
  content ? jsonReply(content) : errorReply(404, "resource_missing", "There is no such object.");
const htmlReply = (body: string): Reply => ({ status: 200, headers: { "content-type": "text/html" }, body });
const redirectReply = (location: string): Reply => ({ status: 303, headers: { location } });

export class StripeStandIn {
  readonly secretKey = newId("sk_test");
  readonly webhookSecret = newId("whsec");
  readonly sessions = new Map<string, Session>();
  /** All events, oldest first. `created` is in seconds. */
  readonly events: { readonly type: string; created: number }[] = [];
  /** Callbacks are delivered only after this promise resolves. Tests replace it to delay them. */
  callbackDelay: Promise<unknown> = Promise.resolve();
  /** The stored replies to refund requests, by idempotency key, even a 500. The real Stripe may forget them after a day. */
  readonly refundRepliesByKey = new Map<unknown, { readonly request: string; readonly reply: Reply }>();
  /**
   * Decides from a request's method and path whether to answer it with 429. Tests replace it to simulate a rate limit.
   * As at Stripe, a 429 is not stored under the request's idempotency key.
   */
  isThrottled: (request: string) => boolean = () => false;
  readonly #callbackUrl: string;
  readonly #server: Server;

  private constructor(callbackUrl: string) {
    this.#callbackUrl = callbackUrl;
    this.#server = createServer((request, response) => {
      void this.#handleRequest(request)
        .catch((error: unknown) => errorReply(400, "parameter_invalid", String(error)))
        .then(({ status, headers, body }) => response.writeHead(status, headers).end(body));
    });
  }

  /** Starts the mock server on a free loopback port. */
  static async start(callbackUrl: string): Promise<StripeStandIn> {
    const standIn = new StripeStandIn(callbackUrl);
    await once(standIn.#server.listen(0, "127.0.0.1"), "listening");
    return standIn;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #handleRequest(request: IncomingMessage): Promise<Reply> {
    const { pathname, searchParams } = new URL(request.url ?? "", this.url);
    const form = request.method === "POST" ? new URLSearchParams(await text(request)) : searchParams;
    const [id = ""] = /\b(cs|pi|re)_\w+/.exec(pathname) ?? [];
    const route = `${request.method} ${pathname.replace(id, "")}`;
    const all = [...this.sessions.values()];

    if (pathname.startsWith("/v1/") && request.headers.authorization !== `Bearer ${this.secretKey}`)
      return errorReply(
        401,
        "secret_key_required",
        "The API key is missing or wrong. Send the secret key of this Stripe mock as a Bearer token.",
      );
    if (this.isThrottled(`${request.method} ${pathname}`))
      return errorReply(429, "rate_limit", "Too many requests.");
    switch (route) {
      case "GET /":
        return htmlReply(paymentsPage(all));
      case "POST /v1/checkout/sessions":
        return this.#createSession(form);
      case "GET /v1/checkout/sessions":
        return listReply(
          all
            .filter(
              ({ state, payment }) => state === form.get("status") || payment === form.get("payment_intent"),
            )
            .map((one) => toStripeSession(one)),
        );
      case "GET /v1/refunds/":
        return objectOrNotFound(all.flatMap(({ refunds }) => refunds).find((one) => one.id === id));
      case "GET /v1/events": {
        const [types, since] = [Object.values(parseFormMap(form, "types")), Number(form.get("created[gte]"))];
        return listReply(
          this.events.filter((one) => types.includes(one.type) && one.created >= since).reverse(),
        );
      }
      default:
    }
    const session =
      this.sessions.get(id) ?? all.find(({ payment }) => payment === (id || form.get("payment_intent")));
    if (session === undefined) return errorReply(404, "resource_missing", `There is no ${pathname}.`);
    return this.#handleSessionRequest(
      session,
      route,
      form,
      request.headers["idempotency-key"] ?? newId("key"),
    );
  }

  #handleSessionRequest(session: Session, route: string, form: URLSearchParams, key: unknown): Reply {
    switch (route) {
      case "GET /v1/checkout/sessions/":
        return jsonReply(toStripeSession(session, form.get("expand[0]") === "payment_intent"));
      case "POST /v1/checkout/sessions//expire":
        if (session.state !== "open") throw new Error("Only an open session can expire.");
        session.state = "expired";
        return jsonReply(toStripeSession(session));
      case "GET /v1/payment_intents/":
        return objectOrNotFound(toStripePaymentIntent(session));
      case "GET /v1/refunds":
        return listReply(toStripeRefunds(session, form.get("expand[0]") === "data.balance_transaction"));
      case "GET /v1/disputes":
        return listReply(toStripeDisputes(session));
      case "POST /v1/refunds": {
        const first = this.refundRepliesByKey.get(key) ?? {
          request: `${form}`,
          reply: this.#createRefund(session, Number(form.get("amount")), parseFormMap(form, "metadata")),
        };
        this.refundRepliesByKey.set(key, first);
        const error = { type: "idempotency_error", message: "This key was used with other parameters." };
        return first.request === `${form}` ? first.reply : jsonReply({ error }, 400);
      }
      case "GET /pay/":
        return htmlReply(checkoutPage(session));
      case "POST /pay/":
        return this.#handlePaymentForm(session, form);
      case "POST /payments/":
        return this.#handlePaymentListAction(session, form.get("action"));
      default:
        return errorReply(404, "resource_missing", `This Stripe mock does not implement ${route}.`);
    }
  }

  #createSession(form: URLSearchParams): Reply {
    const session = parseSessionForm(form, newId("cs_test", 29), newId("pi"));
    if (sessionTotalMinor(session) > 0 && sessionTotalMinor(session) < minimumChargeMinor)
      return errorReply(400, "amount_too_small", `The total is below ${minimumChargeMinor} minor units.`);
    this.sessions.set(session.id, session);
    return jsonReply({ ...toStripeSession(session), url: `${this.url}/pay/${session.id}` });
  }

  #createRefund(session: Session, amount: number, metadata: Record<string, string>): Reply {
    const { payment, currency, nextRefund: status } = session;
    if (session.serverError === "before") return serverErrorReply;
    if (status === "refused" || !isRefundable(session))
      return errorReply(400, "charge_disputed", `${payment} is disputed.`);
    const left = netBalanceMinor([session]);
    if (!(amount > 0 && amount <= left))
      return errorReply(
        400,
        "amount_too_large",
        `Only ${left} minor units of ${payment} are left to refund.`,
      );
    const refund = {
      id: newId("re"),
      object: "refund",
      payment_intent: payment,
      amount,
      currency,
      status,
      metadata,
    };
    session.refunds.push(refund);
    if (amount === left && status === "succeeded") session.state = "refunded";
    this.#sendEvent(session, "refund.created", refund);
    return session.serverError === "after" ? serverErrorReply : jsonReply(refund);
  }

  /** Moves a payment's refunds from the status `from` to `status`, as the buyer's bank would, and notifies the shop. */
  endRefunds(session: Session, status: Refund["status"], from: Refund["status"] = "pending"): void {
    for (const refund of session.refunds.filter((one) => one.status === from)) {
      refund.status = status;
      this.#sendEvent(session, status === "failed" ? "refund.failed" : "refund.updated", refund);
    }
  }

  #handlePaymentForm(session: Session, form: URLSearchParams): Reply {
    const again = redirectReply(`/pay/${session.id}`);
    if (session.state !== "open" || session.expiresAtMs < Date.now()) return again;
    const { code, method, name, line1, city } = Object.fromEntries(form);
    if (session.takesCode && code !== undefined)
      session.discount = Math.round(
        (session.subtotal * (percentOffByCode.get(code.toUpperCase()) ?? 0)) / 100,
      );
    if (method === undefined) return again;
    if (session.takesAddress) session.recipient = { name, address: { line1, city, country: "DE" } };
    session.state = method === "debit" && sessionTotalMinor(session) > 0 ? "processing" : "paid";
    this.#sendEvent(session, "checkout.session.completed");
    return redirectReply(session.successUrl.replace("{CHECKOUT_SESSION_ID}", session.id));
  }

  /** Handles a click on a button in the list of payments. */
  #handlePaymentListAction(session: Session, action: string | null): Reply {
    if (action === "repeat") {
      for (const callback of session.callbacks.toReversed()) void this.#deliverCallback(callback);
    } else if (session.state === "processing" && (action === "succeeded" || action === "failed")) {
      session.state = action === "succeeded" ? "paid" : "failed";
      this.#sendEvent(session, `checkout.session.async_payment_${action}`);
    }
    return redirectReply("/");
  }

  #sendEvent(session: Session, type: Stripe.Event.Type, object = toStripeSession(session)): void {
    const created = Math.floor(Date.now() / 1_000);
    const event = { id: newId("evt"), object: "event", type, created, data: { object: { ...object } } };
    this.events.push(event);
    const callback = { payload: JSON.stringify(event), sent: 0, accepted: 0 };
    session.callbacks.push(callback);
    void this.#deliverCallback(callback);
    void this.#deliverCallback(callback);
  }

  /** Posts a callback to the shop, and retries until the shop answers with 2xx. */
  async #deliverCallback(callback: Callback): Promise<void> {
    const { payload } = callback;
    callback.sent++;
    await this.callbackDelay;
    while (this.#server.listening) {
      const signature = Stripe.webhooks.generateTestHeaderString({ payload, secret: this.webhookSecret });
      const reply = await fetch(this.#callbackUrl, {
        method: "POST",
        headers: { "content-type": "application/json", "stripe-signature": signature },
        body: payload,
        signal: AbortSignal.timeout(callbackTimeoutMs),
      }).catch(() => undefined);
      if (reply?.ok) return void callback.accepted++;
      await sleep(callbackRetryMs, undefined, { ref: false });
    }
  }
}
