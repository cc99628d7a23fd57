/**
 * Mails, refunds and the end of payment pages follow from the market's changes. So they happen whoever caused the change,
 * and also if the shop was down then. After a crash the last changes are handled again.
 */
import { readFile, rename, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { type BazaarClient, type Change, ClientFailure } from "bazaar";
import { expireSessions } from "./checkout.ts";
import { money } from "./currency.ts";
import { purchaseOf, refundExcess } from "./purchase.ts";
import { settings } from "./settings.ts";

const repeatAfterMs = 2_000;

/** Stands for your mail service. Give it the change's `id` as its idempotency key. */
const mail = (customer: string | undefined, text: string): void =>
  console.log(`mail to ${customer}: ${text}`);

/** Refunds what is due to the buyer, and returns what is due from them. */
async function reconcile(market: BazaarClient, number: number, event: string): Promise<number> {
  const purchase = await purchaseOf(market, number);
  if (purchase === undefined)
    console.error(`settle order ${number} by hand: it ${event}, and its payment is unknown`);
  else await refundExcess(purchase, `order ${number} ${event}`);
  return Math.max(0, -(purchase?.excessMinor ?? 0));
}

async function handle(market: BazaarClient, change: Change): Promise<void> {
  switch (change.kind) {
    case "hold-offered": {
      const { customer, lines, expiresAt } = change.hold;
      mail(customer, `${lines[0]?.name} is reserved for you until ${expiresAt} at ${settings.shopUrl}`);
      break;
    }
    case "order-placed": {
      const { number, customer, currency, exchange } = change.order;
      const due = exchange?.differenceMinor ? await reconcile(market, number, "is an exchange") : 0;
      const link = `${settings.shopUrl}/difference?order=${number}`;
      mail(
        customer,
        due > 0 ? `please pay ${money(due, currency)} at ${link}` : `thank you for order ${number}`,
      );
      break;
    }
    case "order-cancelled":
      await reconcile(market, change.order.number, "is cancelled");
      break;
    case "units-returned":
      if (change.returned.exchangedFor === undefined)
        await reconcile(market, change.returned.number, "has a return");
      break;
    case "order-refunded":
      await reconcile(market, change.refund.number, "has a refund");
      break;
    case "change-carried":
      // The shop may have missed the original. Stripe knows whether it was paid.
      if (change.original.fulfillment === undefined)
        await reconcile(market, change.original.number, "was restored");
      break;
    case "order-changed":
      if (Object.keys(change.changed.metadata).some((key) => key.startsWith("pi_")))
        await reconcile(market, change.changed.number, "has a further payment");
      break;
    default:
  }
}

function endedHold(change: Change): string | undefined {
  if (change.kind === "hold-ended") return change.hold.id;
  return change.kind === "order-placed" ? change.order.hold : undefined;
}

export async function followChanges(market: BazaarClient): Promise<never> {
  const file = settings.positionFile;
  let after = await readFile(file, "utf8").catch(() => "0");
  for (;;) {
    try {
      const { changes, next } = await market.changes({ after, wait: 30 });
      await expireSessions(changes.flatMap((change) => endedHold(change) ?? []));
      for (const change of changes) await handle(market, change);
      await writeFile(`${file}.new`, next, { flush: true });
      await rename(`${file}.new`, file);
      after = next;
    } catch (error) {
      if (error instanceof ClientFailure && error.next !== undefined) {
        console.error(
          `the market was restored, and lost the changes after ${error.next}: compare its orders with your payments`,
        );
        after = error.next;
        continue;
      }
      console.error(`the changes after ${after} will be tried again: ${error}`);
      await sleep(repeatAfterMs);
    }
  }
}
