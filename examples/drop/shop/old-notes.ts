/**
 * Removes the notes for staff that earlier versions of this shop wrote into `metadata.payout`, where buyers and packers
 * can read them. A new shop does not need this file.
 */
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import type { BazaarClient } from "bazaar";
import { loadOrders } from "./purchase.ts";
import { settings } from "./settings.ts";

/** The `note` of the changes by which the shop wrote or removed such a note. */
export const payoutChangeNote = "compared with Stripe";

const notedOrders = async (market: BazaarClient, number: number): Promise<number[]> =>
  (await loadOrders(market, number)).flatMap((order) => (order.metadata?.payout ? order.number : []));

/** Removes the notes of a purchase's orders. Returns whether none is left. */
export async function removeOldNotes(market: BazaarClient, number: number): Promise<boolean> {
  for (const noted of await notedOrders(market, number)) {
    // Until an outcome is recorded, the note may be all that tells staff of a debt.
    const found = await market.purchase(noted);
    if (found.kind !== "found" || found.purchase.payout === undefined) return false;
    const result = await market.changeOrder(noted, { metadata: { payout: null }, note: payoutChangeNote });
    if (result.kind === "refused") return false;
  }
  return true;
}

async function findOrdersEverNoted(market: BazaarClient): Promise<Set<number>> {
  const numbers = new Set<number>();
  const { position: end = 0 } = (await market.orders({ limit: 1 })).facts;
  for (let after = "0"; Number(after) < end; ) {
    const { changes, next } = await market.changes({ after, limit: 1_000 });
    for (const change of changes)
      if (change.kind === "order-changed" && change.note === payoutChangeNote)
        numbers.add(change.changed.number);
    after = next;
  }
  return numbers;
}

/** Replaces every note by a recorded outcome. Once that has succeeded, a file tells later starts to skip it. */
export async function removeAllOldNotes(
  market: BazaarClient,
  payOut: (market: BazaarClient, number: number) => Promise<unknown>,
): Promise<void> {
  const doneFile = `${settings.positionFile}.notes-removed`;
  if (existsSync(doneFile)) return;
  const left: number[] = [];
  for (const number of await findOrdersEverNoted(market)) {
    if ((await notedOrders(market, number)).length === 0) continue;
    const isRemoved = await payOut(market, number).then(
      () => removeOldNotes(market, number),
      () => false,
    );
    if (!isRemoved) left.push(number);
  }
  if (left.length > 0) throw new Error(`These orders still have one: ${left.join(", ")}.`);
  await writeFile(doneFile, "");
}
