/**
 * The versions of the rules, and what each brought. Commands and tables name one as their `since`, and rule sets as the
 * key of a change (rules.ts). A released version never changes.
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
 * Customers are compared by their normalised text. Purchase counts of ended sales make room for new ones. The market's
 * time follows a clock that steps back by 30 seconds or more.
 */
export const customerKeysSince = 5;

/** This version adds API keys, buyers and their limits, the actor of a command, and rotation of webhook secrets. */
export const accessSince = 6;

/** This version adds products, items that use other items, locations, and changes of a hold's lines. */
export const stockSince = 7;

/** This version adds sales with a waiting room, waiting lists, late payments, and holds of more than a day. */
export const salesSince = 8;

/**
 * A restore to an earlier moment keeps refunds, and reuses no order number or item id.
 * Releases and cancellations can write units off. Offers can be paused, and purchases end entries of waiting lists.
 * Edits and imports keep sales, limits and quotas. Products can be renamed, sales postponed, and admissions issued.
 * Items and sales figures can be hidden. Imported items store their source, and all items count their write-offs.
 * Each payment has one outcome, and a late one gets only what was held. Units added to a hold obey the caller's time limit.
 * Orders have adjustments, refunds, metadata, fulfilments and exchanges. Sold units can be committed until they are shipped.
 */
export const integritySince = 9;

/**
 * A restore carries later shipments, refunds, returns and cancellations over, and marks them as copies. The request of a
 * dropped order that was shipped is refused.
 * Refunds can name a part of the order, and be reversed. Discounts and taxes can belong to the shipping. Fulfillments have a
 * location, and their tracking text can be corrected. Exchanges can take an offer, and even ones work after an item's sale.
 * Sales have a limit per buyer, a pacing and barriers. An item's terms can cover its bundles. An erasure ends offers.
 * Keys can have the scope `fulfill`.
 */
export const correctionsSince = 10;
