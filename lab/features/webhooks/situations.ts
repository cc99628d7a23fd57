/** What a long series of runs with webhooks must reach. */
export const situations = [
  "a webhook's receiver was absent",
  "a webhook's receiver answered 429",
  "a webhook's request got no answer",
  "a failing change was retried",
  "a failing change was skipped",
  "a webhook was moved",
  "another front-end took over a webhook",
  "a change was accepted twice",
  "a customer was erased beside webhooks",
  "an erasure was refused for a refund",
] as const;

export type WebhookSituation = (typeof situations)[number];
