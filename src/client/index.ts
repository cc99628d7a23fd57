/** The exports of the packages `bazaar-client` and `bazaar`: the client, the errors that it throws, the signing of buyers' tokens, and their types. */
export { BazaarClient } from "./client.ts";
export { ClientFailure, type ClientFailureCode } from "./failure.ts";
export type * from "./options.ts";
export type * from "./order-types.ts";
export type * from "./payout-types.ts";
export { isRefused, type RefusalReason, type RefusedFor } from "./refusals.ts";
export type * from "./sale-types.ts";
export { type BuyerTokenOptions, signBuyerToken } from "./sign-buyer-token.ts";
export type * from "./types.ts";
