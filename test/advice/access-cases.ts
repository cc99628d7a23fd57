/** Refusals that concern permissions, keys, the feed and webhooks. */
import { type Cases, corrected, repeat, type Steps, unblocked, wrongParameter } from "./case.ts";

const reuseKey: Steps = async (a) => {
  const { number } = await a.ok("POST /orders", { name: "BoarCo", quantity: 1 });
  await a.ok(`POST /orders/${number}/cancel`, {}, { ...a.caller, "idempotency-key": a.key });
  await a.refused(/another path or body. If this is a new request, use a new/);
  await a.retry();
};

const addAsMany =
  (count: number): Steps =>
  (a) =>
    repeat(count, async () => {
      a.parameter = (await a.ok(a.route, a.body)).id;
    });

export const accessCases: Cases = {
  "idempotency-key-reused on keys|access": { market: {}, isLong: true, steps: reuseKey },
  "idempotency-key-reused on webhooks": { market: {}, steps: reuseKey },
  "idempotency-key-reused": reuseKey,
  "key-not-found": { market: {}, isLong: true, steps: wrongParameter(999, /`(GET \S+)`/) },
  "key-revoked on DELETE": "Revoking a key again succeeds.",
  "key-revoked": {
    market: {},
    isLong: true,
    async steps(a) {
      await a.ok("DELETE /keys/:id");
      await a.refused(/Add a new one/);
      await a.ok("POST /keys", { name: a.name, scopes: ["read"] });
    },
  },
  "too-many-keys": {
    market: {},
    isLong: true,
    steps: unblocked(addAsMany(200), /Revoke one/, (a) => a.ok("DELETE /keys/:id")),
  },
  "forbidden on copy": "Takes a restart with another setting. test/payouts/run-payouts.test.ts provokes it.",
  "forbidden on orders": {
    market: { token: "the-shop-s-token" },
    async steps(a) {
      a.caller = {};
      await a.refused(/or omit it/, { secret: "0".repeat(32) });
      a.body = {};
      await a.retry();
    },
  },
  "forbidden on waiting-list": {
    market: { token: "the-shop-s-token" },
    async steps(a) {
      a.caller = {};
      await a.retry({ [await a.refused(/Leave (\w+) out/, { expiresIn: 60 })]: undefined });
    },
  },
  "position-lost": {
    market: { restorations: [{ backupPosition: 1, backupOrders: 0, resumedAfter: 1_000 }] },
    steps: corrected(
      () => ({ after: 500 }),
      /Continue with after=(\d+)/,
      (_, after) => ({ after }),
    ),
  },
  "outcome-unknown on import|forget": "Takes a leader that is silent until the request's deadline.",
  "unavailable on queue": "Takes a leader that is silent for ten seconds.",
  "not-found on office": "Takes an installation without the page's files.",
  "internal on import": "Takes a programming error.",
  "webhook-not-found": { market: {}, steps: wrongParameter(999, /`(GET \S+)`/) },
  "change-not-failing": {
    market: {},
    async steps(a) {
      const [webhook] = await a.ok(await a.refused(/`(GET \S+)`/, { change: "1-order-placed-0" }));
      await a.retry({ change: webhook.failing[0].change });
    },
  },
  "too-many-webhooks": {
    market: {},
    steps: unblocked(addAsMany(20), /Remove one/, (a) => a.ok("DELETE /webhooks/:id")),
  },
};
