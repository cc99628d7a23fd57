/**
 * The market's rules versions, and what each one added. Each command and table names the version that introduced it in
 * its `since` field. rules.ts lists the constants that each version changes. A released version never changes.
 * items/term-declarations.ts says which version added each of an item's terms.
 *
 * Version 1 has items, orders, cancellations, sessions and idempotency keys.
 */

/**
 * From this version, a batch has one idempotency key. Item names are normalised. A cancellation may exceed an item's
 * maximum stock.
 */
export const batchKeysSince = 2;

/** From this version, a market may have 1,000,000 items. */
export const largeMarketsSince = 3;

/**
 * This version adds the journal of changes, holds, returns, terms of sale, stocktakes, imports, erasure of customers,
 * and webhooks.
 */
export const journalSince = 4;

/**
 * From this version:
 * - Customers are compared by their normalised names.
 * - The per-customer limit counts of ended sales are evicted to make room for new ones.
 * - If the leader's clock is set back by 30 seconds or more, the market's time goes back too.
 */
export const customerKeysSince = 5;

/**
 * This version adds API keys, buyers' tokens and their limits, a record of who sent each command, and rotation of
 * webhook secrets.
 */
export const accessSince = 6;

/** This version adds products, bundles, locations, and changes of a hold's lines. */
export const stockSince = 7;

/** This version adds sales with a waiting room, waiting lists, late payments, and holds of more than a day. */
export const salesSince = 8;

/**
 * From this version:
 * - A point-in-time restore keeps refunds, and reuses no order number or item id.
 * - Releasing a hold or cancelling an order can write its units off.
 * - Waiting-list offers can be paused, and a purchase removes the customer's waiting-list entry.
 * - Edits and imports cannot take an item out of its sale, its product's limits or a shared quota.
 * - Products can be renamed, sales postponed, and presale admissions issued.
 * - Items and sales figures can be hidden.
 * - Imported items store their source, and all items count their written-off units.
 * - Each payment has one outcome, and a late payment gets only what was held.
 * - Units that are added to a hold obey the caller's time limit.
 * - Orders have adjustments, refunds, metadata, fulfillments and exchanges.
 * - Sold units can be committed until they are shipped.
 */
export const integritySince = 9;

/**
 * From this version:
 * - A point-in-time restore applies later shipments, refunds, returns and cancellations again, and marks them as
 *   copies.
 * - If a restore drops an order that was shipped, a retry of its request is refused.
 * - Refunds can name a part of the order, and can be reversed.
 * - Discounts and taxes can apply to the shipping charge.
 * - Fulfillments have a location, and their tracking text can be corrected.
 * - An exchange can take a waiting-list offer. An exchange for equivalent items is allowed after their sale has ended.
 * - Sales have a limit per buyer, and can pace admissions by their scarcest item.
 * - A sale can promise queued buyers that they will not be admitted before some time, so that they poll less often.
 * - An item's limits and sale dates can apply to the bundles that contain it.
 * - Erasing a customer releases their waiting-list offers.
 * - API keys can have the scope `fulfill`.
 */
export const correctionsSince = 10;

/**
 * From this version:
 * - By default, a return or an exchange refunds only what earlier refunds have left of its units.
 * - A refund that repeats a reversed one has the same breakdown.
 * - Each part of a parcel can leave from its own location, and does so by default as the pick list says.
 * - Several parcels of a tracking table can share a text.
 * - A write-off of unshipped units can name the location that lacks them, and a refused count says what is reserved.
 * - Downloads are on no shelf: an order's choice of locations does not apply to them, and bundles do not ship them.
 *   A return moves them to no location that sells.
 * - Erasing a customer also erases the notes of exchanges to them, and of releases that included their holds.
 * - The reply to an edit of a bundle shows the limit that its components share through their product.
 */
export const balancesSince = 11;

/**
 * From this version:
 * - A refund's allocation to goods, shipping and taxes is stored with it.
 * - A refund can be corrected, and can be marked as paid elsewhere.
 * - Items count the units that customers sold to the market.
 * - A tax can state its taxable amount.
 * - The database stores the changes and replies of holds in binary.
 * - A webhook's URL can be changed.
 * - A change of a hold, or an exchange for an offer, can name a renamed item as the hold shows it.
 */
export const allocationsSince = 12;

/**
 * From this version:
 * - A webhook can name its events, and have many requests in flight. A change that it refuses can be retried or skipped.
 * - A patch of metadata that changes nothing, and has no note, records no change.
 * - An order's lines and their components store the skus that they had at the sale.
 * - How an order was paid can be said later, and an exchange's difference can be paid elsewhere.
 * - A purchase has a latest outcome: a payout program's, or a settlement by hand.
 * - An erasure keeps a digest of each order's reference, and a restore records that a dropped order shared a payment.
 * - Settling a hold accepts every id that its order's payment has had, unless the hold has already refused it.
 * - A change of an order can require that the order is still as its sender saw it.
 * - The texts of a purchase that names no customer can be erased.
 * - An import can be a named delivery, which is accepted only once.
 * - A correction can allocate a refund anew without changing its amount.
 * - A variant's options can be changed without naming its product.
 * - A change of an item's price records the former price.
 */
export const connectorsSince = 13;

/** From this version, a later payment can state its amount. */
export const paidAmountsSince = 14;

/** From this version, a search for items can look for each word by itself. */
export const wordSearchSince = 14;

/** From this version, replicas tell each other who holds a cache lease, and a new leader asks those holders to surrender. */
export const surrendersSince = 15;

/**
 * From this version:
 * - A market's definition can state its access, which then holds from the first log entry.
 * - Hidden items are hidden from the strangers of an open market.
 * - An erasure can be refused while an order is unshipped or a refund unpaid.
 * - A parcel can name the older orders that its pick list leaves units for.
 * - A confirmation keeps its payment, and one with a wrong grand total can be corrected.
 * - A payment is never answered with an order that another payment may have bought.
 * - A restore holds every sale's queue for the longest time that a buyer may have been told to pause.
 * - An administrator skips a sale's queue only on request.
 * - An item with earlier sales begins to use another item's stock only if the caller insists.
 * - A refund with a reference must say how it is paid, and the exchange of a taxed order must have adjustments.
 * - An import is refused if a value that it would overwrite has changed since it was planned.
 * - A refusal says if what a bundle lacks is its own stock.
 * - An edit cannot make a sale period end before it begins.
 * - A tax can name the goods or the whole order. An included tax that names no part can be in the shipping and fees.
 * - Money outside the payment provider is recorded as movements with a method, and a new order can say how it was paid.
 * - A refund cannot end more of a reversed one's debt than it pays.
 * - A return must name its location if its units may have left several.
 * - An order does not inherit a reference that a buyer gave to its hold.
 */
export const safeDefaultsSince = 16;

/**
 * From this version:
 * - An erasure ends the customer's holds. A late payment is refunded after an erasure, or after a release and a new price.
 * - A payment in doubt is in the feed. A confirmation without `ifExpired` tells another payment from a repeat.
 * - An exchange of discounted units must have adjustments.
 * - A release can name the version of its hold.
 * - Two variants of a product cannot get the same options, and a new sale cannot have opened long ago.
 * - An item's name can be only digits.
 * - All money is a movement in its purchase's book, also at the provider. An exchange's difference is never assumed.
 * - An erasure can be refused while the buyer owes money.
 */
export const recordedFactsSince = 17;

/**
 * The oldest rules under which a market serves requests: those of the previous release. Older rules only replay stored
 * commands. A market that has them adopts this version first (processes/replica/rules-upgrade.ts).
 */
export const oldestServedRules = 16;
