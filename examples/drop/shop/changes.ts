/**
 * Follows the market's change feed to send mails and expire payment pages. These therefore happen no
 * matter who made the change, even if the shop's server was down at the time. After a crash, the last changes are
 * handled again.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type BazaarClient, type Change, ClientFailure } from "bazaar";
import { startExchangeCheckout } from "./checkout.ts";
import { formatMoney } from "./currency.ts";
import { expireSessions } from "./open-sessions.ts";
import { positionFile } from "./position-file.ts";
import { debitNotes, loadDifference, loadOrder } from "./purchase.ts";
import { settings } from "./settings.ts";

const retryDelayMs = 2_000;

/**
 * A placeholder for your mail service. Pass the `id` of the change being handled to that service as an idempotency key.
 */
const mail = (customer: string | undefined, text: string): void =>
  console.log(`mail to ${customer}: ${text}`);

/** Returns the text that asks the buyer to pay, or `undefined` if nothing is due or the amount is too small to charge. */
async function buildPaymentRequestText(market: BazaarClient, number: number): Promise<string | undefined> {
  const { first, dueMinor } = (await loadDifference(market, number)) ?? {};
  if (first === undefined || !dueMinor) return undefined;
  // Only Stripe knows its minimum charge, so test the amount by trying to create a payment page. That page is not used:
  // it would expire before the mail is read, so the mail's link creates a new one.
  const isChargeable = await startExchangeCheckout(first, dueMinor).then(
    (page) => page !== undefined,
    () => true,
  );
  const amount = formatMoney(dueMinor, first.currency);
  if (isChargeable) return `please pay ${amount} at ${settings.shopUrl}/difference?order=${number}`;
  console.log(`not collected: ${amount} for order ${number} is below Stripe's minimum`);
  return undefined;
}

async function askToPayAgain(market: BazaarClient, number: number): Promise<void> {
  const request = await buildPaymentRequestText(market, number);
  if (request) mail((await loadOrder(market, number))?.customer, `your payment has failed; ${request}`);
}

async function handleChange(market: BazaarClient, change: Change): Promise<void> {
  switch (change.kind) {
    case "hold-offered": {
      const { customer, lines, expiresAt } = change.hold;
      mail(customer, `${lines[0]?.name} is reserved for you until ${expiresAt} at ${settings.shopUrl}`);
      break;
    }
    case "hold-ended":
      expireSessions(change.hold.id);
      break;
    case "order-placed": {
      const { number, customer, hold, exchange } = change.order;
      if (hold !== undefined) expireSessions(hold);
      const request = exchange?.differenceMinor ? await buildPaymentRequestText(market, number) : undefined;
      mail(customer, request ?? `thank you for order ${number}`);
      break;
    }
    case "order-changed": {
      const { number, metadata } = change.changed;
      if (Object.values(metadata).includes(debitNotes.failed)) await askToPayAgain(market, number);
      break;
    }
    default:
  }
}

export async function followChanges(market: BazaarClient): Promise<never> {
  const position = positionFile(settings.positionFile);
  let after = (await position.read()) ?? "0";
  // The ids of the changes on the current page that are already handled, so that a retry of the page skips them.
  // Otherwise every retry would repeat the same Stripe calls, and might hit Stripe's rate limit forever.
  const handled = new Set<string>();
  for (;;) {
    try {
      const { changes, next } = await market.changes({ after, wait: 30 });
      for (const change of changes) {
        if (!handled.has(change.id)) await handleChange(market, change);
        handled.add(change.id);
      }
      await position.write(next);
      after = next;
      handled.clear();
    } catch (error) {
      if (error instanceof ClientFailure && error.next !== undefined) {
        console.error(
          `the market was restored, and lost the changes after ${error.next}: compare its orders with your payments`,
        );
        after = error.next;
        continue;
      }
      console.error(
        `the shop could not process the change feed after position ${after}, and will try again: ${error}`,
      );
      await sleep(retryDelayMs);
    }
  }
}
