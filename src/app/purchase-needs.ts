/** Lets the store judge whether a purchase needs staff, with the same functions as the API. */
export { needsStaff, purchaseForApi } from "../features/orders/shown-purchase.ts";
