/**
 * Compares what a payment provider holds for a purchase with what it should hold, and refunds the excess
 * (docs/build/payouts.md). It keeps no state, so it can run again, twice at once, or after a crash.
 *
 * The provider makes one transfer for each idempotency key. Programs that have seen different payments or refunds would
 * form different keys, so a program first claims its key in the market. Every transfer then uses the claimed key, until
 * a program knows that the provider has made or refused its transfer, and replaces or releases it.
 */
import { ClientFailure } from "./failure.ts";
import type { OrderChangeResult, PayoutOutcome, Purchase, PurchaseResult } from "./order-types.ts";

export interface ProviderRefund {
  readonly id: string;
  readonly amountMinor: number;
  /** False while the transfer is pending, because it then counts as paid. */
  readonly failed: boolean;
  /** Whether `acknowledge` was called for it. */
  readonly acknowledged: boolean;
}

export interface ProviderPayment {
  readonly id: string;
  /** What has arrived, before refunds, chargebacks and fees. */
  readonly receivedMinor: number;
  /** All its refunds, whoever made them, including failed ones. */
  readonly refunds: readonly ProviderRefund[];
}

export interface PaymentProvider {
  /**
   * Reads the purchase's payments, the first order's first. Returns `undefined` if the provider does not know them.
   * After a correction, it is also called with the former `references`.
   */
  payments(purchase: Purchase): Promise<readonly ProviderPayment[] | undefined>;
  /**
   * Requests a refund. Must resolve if the provider refuses it, and reject if the outcome is unknown. Resolves to
   * `"key-in-use"` if the provider has seen the key with another amount or payment.
   */
  refund(payment: string, amountMinor: number, idempotencyKey: string): Promise<unknown>;
  /** Records with a failed refund that staff have dealt with it, so that it no longer holds money back. */
  acknowledge(refund: string): Promise<unknown>;
}

export interface Payout {
  /** All but `settled` need staff. `unknown` means that the program cannot tell what is due. */
  readonly outcome: "settled" | "failed" | "refused" | "shortfall" | "unknown";
  /** What the buyer has yet to get, what the provider lacks in a `shortfall`, or what is in doubt. Otherwise 0. */
  readonly amountMinor: number;
  /** Why the outcome is `unknown`, or `exceeds-payments` with `refused`. */
  readonly reason?: Exclude<PayoutOutcome["reason"], "transferring" | undefined>;
}

/** The result of one comparison. `payout` is the outcome unless the `transfer` is made. */
interface Plan {
  readonly payout: Payout;
  readonly transfer?: { readonly payment: string; readonly amountMinor: number };
  readonly toAcknowledge?: readonly ProviderRefund[];
}

type Payments = readonly ProviderPayment[];

/** Each round makes at most one transfer. This allows one for every order of the largest purchase, and conflicts. */
const roundsMax = 400;

const settled: Payout = { outcome: "settled", amountMinor: 0 };

const unknown = (reason: NonNullable<Payout["reason"]>, amountMinor = 0): Payout => ({
  outcome: "unknown",
  amountMinor,
  reason,
});

const total = (parts: readonly { readonly amountMinor: number }[]): number =>
  parts.reduce((sum, { amountMinor }) => sum + amountMinor, 0);

const refundsOf = (payments: Payments): readonly ProviderRefund[] =>
  payments.flatMap(({ refunds }) => refunds);
const failuresOf = (payments: Payments): readonly ProviderRefund[] =>
  refundsOf(payments).filter(({ failed }) => failed);
const openFailuresOf = (payments: Payments): readonly ProviderRefund[] =>
  failuresOf(payments).filter(({ acknowledged }) => !acknowledged);
const received = (payments: Payments): number =>
  payments.reduce((sum, { receivedMinor }) => sum + receivedMinor, 0);
const refunded = (payments: Payments): number => total(refundsOf(payments).filter(({ failed }) => !failed));
const held = (payments: Payments): number => received(payments) - refunded(payments);

/**
 * Compares what arrived with what was charged. A *surplus* is what a payment received beyond the charges of the orders
 * that name it. Further payments, which only the program knows, pay for the other charges and have no surplus.
 */
function compareReceipts(purchase: Purchase, payments: Payments) {
  // Older markets do not say what was charged.
  if (purchase.payments === undefined) return { surplus: 0, isCovered: true, lacking: 0 };
  const charges = purchase.payments.filter(
    ({ paid, amountMinor }) => amountMinor > 0 && (paid === "provider" || paid === "unstated"),
  );
  const named = charges.filter(({ paid }) => paid === "provider");
  // If the program translates references into other ids, only the sums can be compared.
  const groups = named.every(({ reference }) => payments.some(({ id }) => id === reference))
    ? purchase.references.map((id) => ({
        own: payments.filter((payment) => payment.id === id),
        charged: total(named.filter(({ reference }) => reference === id)),
      }))
    : [{ own: payments, charged: total(charges) }];
  const surplus = groups.reduce((sum, { own, charged }) => sum + Math.max(0, received(own) - charged), 0);
  const isCovered = groups.every(({ own, charged }) => held(own) <= charged);
  return { surplus, isCovered, lacking: total(charges) - (received(payments) - surplus) };
}

function compare(purchase: Purchase, balanceMinor: number, payments: Payments): Plan {
  const { surplus: overpaid, isCovered, lacking } = compareReceipts(purchase, payments);
  const [excess, failures] = [held(payments) - balanceMinor, openFailuresOf(payments)];
  if (excess < 0) return { payout: { outcome: "shortfall", amountMinor: -excess }, toAcknowledge: failures };
  // What never arrived lowers the excess, although the buyer may have paid it in another way. So the debt is unknown.
  const unlessUnderpaid = (payout: Payout): Payout =>
    lacking > 0 ? unknown("underpaid", lacking + excess) : payout;
  if (excess === 0) return { payout: unlessUnderpaid(settled), toAcknowledge: failures };
  // Refunds that cover a surplus may have been for something else. So it stays until the books have agreed.
  // From then on, the refunds that were recorded since must explain the whole excess.
  const { payableMinor = 0, confirmedMinor } = purchase;
  const hasAgreed = isCovered && confirmedMinor !== undefined;
  if (overpaid > 0 && hasAgreed && excess > payableMinor - confirmedMinor)
    return { payout: unknown("surplus", excess) };
  const surplus = hasAgreed ? 0 : overpaid;
  // A failed transfer is never repeated, because staff may be paying it in another way.
  const due = Math.min(excess, held(payments)) - surplus - total(failures);
  const payment = payments.findLast((one) => held([one]) > 0);
  const refused: Payout = { outcome: "refused", amountMinor: excess };
  if (due > 0 && isCovered && payment !== undefined) {
    return {
      payout: unlessUnderpaid(refused),
      transfer: { payment: payment.id, amountMinor: Math.min(due, held([payment])) },
    };
  }
  if (payment === undefined) return { payout: unlessUnderpaid({ ...refused, reason: "exceeds-payments" }) };
  return {
    payout:
      surplus > 0 ? unknown("surplus", excess) : unlessUnderpaid({ outcome: "failed", amountMinor: excess }),
  };
}

function planPayout(
  purchase: Purchase,
  payments: Payments | undefined,
  removed: Payments,
  recordsOutcomes: boolean,
): Plan {
  const { settledByHand, providerBalanceMinor, missingOrders } = purchase;
  if (settledByHand !== undefined) {
    // Only recorded outcomes tell which failures the settlement covers.
    const known = (recordsOutcomes && payments) || [];
    const amountMinor = Math.min(
      total(openFailuresOf(known)),
      total(failuresOf(known)) - settledByHand.failedMinor,
    );
    if (amountMinor > 0) return { payout: unknown("late-failure", amountMinor) };
    return { payout: settledByHand.current ? settled : unknown("reopened") };
  }
  if (providerBalanceMinor === undefined)
    return { payout: unknown(missingOrders.length > 0 ? "missing-order" : "shared") };
  if (payments === undefined) return { payout: unknown("no-payment") };
  // Only staff can tell whether these refunds reached the buyer or a stranger.
  const inDoubt = refunded(removed.filter(({ id }) => !payments.some((current) => current.id === id)));
  if (inDoubt > 0) return { payout: unknown("former-payment", inDoubt) };
  return compare(purchase, providerBalanceMinor, payments);
}

/** Reads the payments that corrections have removed. It asks for each alone, so that a mistyped id hides no other. */
async function readRemovedPayments(purchase: Purchase, provider: PaymentProvider): Promise<Payments> {
  const removed: ProviderPayment[] = [];
  for (const reference of purchase.formerReferences ?? [])
    if (!purchase.references.includes(reference))
      removed.push(...((await provider.payments({ ...purchase, references: [reference] })) ?? []));
  return removed;
}

/** The longest text that the market stores, in code points. */
const keyLengthMax = 128;

/** Programs that have seen the same refunds form the same key, whatever they pay, also if they record nothing. */
const formKey = (payments: Payments = []): string =>
  [...`payout-${payments[0]?.id}-${refundsOf(payments).length}`].slice(-keyLengthMax).join("");

type RecordOutcome = (outcome: PayoutOutcome) => Promise<OrderChangeResult>;

/** Returns false if the purchase has changed meanwhile, so that it must be compared again. */
async function tryToRecord(
  record: RecordOutcome | undefined,
  { version }: Purchase,
  outcome: Omit<PayoutOutcome, "version">,
): Promise<boolean> {
  // A market that shows no version cannot record outcomes yet.
  if (record === undefined || version === undefined) return true;
  const result = await record({ ...outcome, version });
  // One purchase that has reached its limit must not stop the payouts of all others.
  if (result.kind !== "refused" || result.reason === "too-many-changes") return true;
  if (result.reason === "purchase-changed") return false;
  throw new ClientFailure("undecided", `the payout's outcome was not recorded: ${result.message}`, {
    definite: true,
    status: result.facts.status,
    cause: result,
  });
}

/** An erasure changes the references but not the version. */
const fingerprint = ({ version, references, unreferencedOrders }: Purchase): string =>
  JSON.stringify([version, references, unreferencedOrders]);

/** One call of `payOut`. */
interface Run {
  readonly provider: PaymentProvider;
  readonly record: RecordOutcome | undefined;
  /** The keys of the requests that the provider has answered, each with what `refund` returned. */
  readonly triedKeys: Map<string, unknown>;
}

/**
 * Whether the provider has made or refused this run's request with the key. After `key-in-use`, even a new refund does
 * not show that the key is spent, because staff may have made it.
 */
const isSpent = (key: string | undefined, triedKeys: Run["triedKeys"]): boolean =>
  key !== undefined && triedKeys.has(key) && triedKeys.get(key) !== "key-in-use";

/** Makes the plan's transfer, or records its outcome. Returns whether the payout has ended. */
async function carryOut(
  { payout, transfer, toAcknowledge = [] }: Plan,
  purchase: Purchase,
  payments: Payments | undefined,
  { provider, record, triedKeys }: Run,
): Promise<boolean> {
  const claimed = purchase.payout?.transferKey;
  const openKey = isSpent(claimed, triedKeys) ? undefined : claimed;
  const transferKey = openKey ?? formKey(payments);
  // The key's first request may still be paid. The outcome `refused` would tell staff to pay it too.
  if (transfer !== undefined && triedKeys.get(transferKey) === "key-in-use")
    throw new Error(
      "The provider has seen this transfer's key with another request, whose outcome is unknown. Try again later.",
    );
  if (transfer === undefined || triedKeys.has(transferKey)) {
    for (const { id } of toAcknowledge) await provider.acknowledge(id);
    return await tryToRecord(record, purchase, {
      ...payout,
      ...(payments && { failedMinor: total(failuresOf(payments)) }),
      ...(openKey && { transferKey }),
    });
  }
  if (
    await tryToRecord(record, purchase, {
      ...payout,
      outcome: "unknown",
      reason: "transferring",
      transferKey,
    })
  ) {
    triedKeys.set(transferKey, await provider.refund(transfer.payment, transfer.amountMinor, transferKey));
  }
  return false;
}

type ReadPurchase = () => Promise<PurchaseResult>;

/**
 * Releases the claimed key if it is spent. Only this run knows that, so the next refund would reuse the key, and wait
 * until the provider forgets it. The purchase stays `transferring`, so that it is compared again.
 */
async function releaseSpentKey(read: ReadPurchase, { record, triedKeys }: Run): Promise<void> {
  if (record === undefined || triedKeys.size === 0) return;
  for (let round = 0; round < roundsMax; round++) {
    const found = await read();
    if (found.kind === "missing") return;
    const { transferKey, amountMinor = 0 } = found.purchase.payout ?? {};
    if (!isSpent(transferKey, triedKeys)) return;
    if (
      await tryToRecord(record, found.purchase, { outcome: "unknown", reason: "transferring", amountMinor })
    )
      return;
  }
}

async function payInRounds(read: ReadPurchase, run: Run): Promise<Payout> {
  const { provider, record } = run;
  let found = await read();
  for (let round = 0; round < roundsMax; round++) {
    if (found.kind === "missing") return unknown("missing-order");
    const before = found.purchase;
    const removed = await readRemovedPayments(before, provider);
    const payments = before.unreferencedOrders.length > 0 ? undefined : await provider.payments(before);
    // Read the market last. Against an older figure, the payment for a new exchange would look like an excess.
    found = await read();
    if (found.kind === "missing" || fingerprint(found.purchase) !== fingerprint(before)) continue;

    const plan = planPayout(found.purchase, payments, removed, record !== undefined);
    if (await carryOut(plan, found.purchase, payments, run)) return plan.payout;
    if (record !== undefined) found = await read();
  }
  throw new Error(
    `The payout did not end in ${roundsMax} rounds. Check the amounts that \`payments\` returns.`,
  );
}

export async function payOut(
  read: ReadPurchase,
  provider: PaymentProvider,
  record?: RecordOutcome,
): Promise<Payout> {
  const run: Run = { provider, record, triedKeys: new Map() };
  try {
    return await payInRounds(read, run);
  } catch (error) {
    // A key that stays claimed only delays the next refund, so the first error is the one to report.
    await releaseSpentKey(read, run).catch(() => {});
    throw error;
  }
}
