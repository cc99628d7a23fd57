/**
 * Mails and the refunds of cancelled orders follow from the market's changes. So they happen whoever caused the change,
 * and also if the shop was down then. After a crash the last changes are handled again.
 */
import { readFile, rename, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { type BazaarClient, type Change, ClientFailure } from "bazaar";
import { refund } from "./payments.ts";
import { settings } from "./settings.ts";

const repeatAfterMs = 2_000;

/** Stands for your mail service. Give it the change's `id` as its idempotency key. */
const mail = (customer: string | undefined, text: string): void =>
  console.log(`mail to ${customer}: ${text}`);

async function handle(change: Change): Promise<void> {
  if (change.kind === "hold-offered") {
    const { customer, lines, expiresAt } = change.hold;
    mail(customer, `${lines[0]?.name} is reserved for you until ${expiresAt} at ${settings.shopUrl}`);
  } else if (change.kind === "order-placed") {
    mail(change.order.customer, `thank you for order ${change.order.number}`);
  } else if (change.kind === "order-cancelled") {
    const { number, reference } = change.order;
    if (reference?.startsWith("pi_")) await refund(reference, `order ${number} is cancelled`);
    else console.error(`refund order ${number} by hand: it names no payment`);
  }
}

export async function followChanges(market: BazaarClient): Promise<never> {
  const file = settings.positionFile;
  let after = await readFile(file, "utf8").catch(() => "0");
  for (;;) {
    try {
      const { changes, next } = await market.changes({ after, wait: 30 });
      for (const change of changes) await handle(change);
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
