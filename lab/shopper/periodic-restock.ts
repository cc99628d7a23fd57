/** `update_stock` of Pygmy's client, which adds copies of a random book while the clients shop. */
import { setTimeout as sleep } from "node:timers/promises";
import { ClientFailure } from "../../src/client/failure.ts";
import { Sender } from "../../src/client/sender.ts";
import { pick, seededRandom } from "../../src/lib/random.ts";
import { toHttpAttempt } from "./dialect-service.ts";
import type { ShopOptions } from "./options.ts";
import { describeRequestAndReply, failureText, formatElapsed, formatExchange } from "./reply-text.ts";
import type { ShopTally } from "./tally.ts";

export const copiesPerRestock = 2;
/** The end of a run waits at most this long for a pending restock. */
const restockDeadlineMs = 5_000;

/** Restocks until `signal` is aborted, if the options ask for it. A failed restock counts as an error of the run. */
export async function restockPeriodically(
  { periodicRestock, url, token, seed, trace }: ShopOptions,
  books: readonly string[],
  tally: ShopTally,
  signal: AbortSignal,
): Promise<void> {
  if (periodicRestock === undefined) return;
  // The market's token must not reach another server.
  const target =
    periodicRestock.url === undefined ? { url, ...(token && { token }) } : { url: periodicRestock.url };
  const sender = new Sender({ ...target, deadlineMs: restockDeadlineMs });
  const random = seededRandom(seed);
  // `order: 1` tells a catalog to forward the update to its twin.
  const body = { delta: copiesPerRestock, order: 1 };
  while (await sleep(periodicRestock.seconds * 1_000, true, { signal }).catch(() => false)) {
    const book = pick(random, books);
    const request = toHttpAttempt(
      { method: "POST", path: `/update?item=${encodeURIComponent(book)}`, body },
      target,
    );
    try {
      const { answer, facts } = await sender.send(request, {
        kind: "change",
        key: undefined,
        isRejection: () => false,
      });
      trace?.(`restock: ${formatExchange(request, answer)} (${formatElapsed(facts)})`);
      // Pygmy answers an unknown book with 200 and an empty list.
      if (answer.status < 300 && !/"books":\s*\[\s*\]/.test(answer.body)) tally.restocks++;
      else tally.recordError(`restock: ${describeRequestAndReply(request, answer)}`);
    } catch (error) {
      if (!(error instanceof ClientFailure)) throw error;
      trace?.(`restock failed: ${failureText(error)}`);
      tally.recordError(`restock: ${failureText(error)}`);
    }
  }
  sender.close();
}
