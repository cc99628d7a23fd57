/** Simulated callers that a market must reject: anonymous callers once it requires keys, revoked keys, and expired tokens. */
import type { Clients } from "../../sim/market/clients.ts";
import { drawOrderRequest, pickItem } from "../../sim/market/order-requests.ts";
import { writeUntilAnswered } from "../../sim/market/retried-write.ts";
import { jsonRequest, orderWrite } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { ApiKey, Callers } from "./callers.ts";
import { draftItem } from "./model-hidden.ts";

const strangerClientId = 4_000_000;
const strangerEveryMs = 300;
/** The pauses between the rounds in which a revoked key is tried at every front-end. */
const revokedKeyPausesMs = [5, 100, 400, 1_500, 3_000] as const;
const expiringTokenIntervalMs = 5_000;
const usesPerExpiringToken = 5;

/**
 * Starts anonymous clients that read items and place orders. They send no idempotency key, so they do not retry an
 * order whose answer is lost.
 */
export function startStrangers(clients: Clients, callers: Callers): void {
  const { schedule, items, ports } = clients;
  const sender = callers.authenticatedSender(() => ({ by: undefined }));
  clients.repeat(strangerEveryMs, () => {
    const url = clients.itemPath(pickItem(schedule, items).name);
    for (const port of ports) callers.sendProbe({ by: undefined }, port, { method: "GET", url });
    if (clients.isBusy) return;
    const write = orderWrite(drawOrderRequest(schedule, items));
    const own = { ...write, request: { ...write.request, sender } };
    void writeUntilAnswered(clients, { client: strangerClientId, write: own, key: undefined });
  });
}

/** Starts anonymous clients that ask for the draft item or for the feed, directly or through a proxy. */
export function probeHiddenItem(clients: Clients, callers: Callers): void {
  const { schedule, ports } = clients;
  const line = { name: draftItem.name, quantity: 1 };
  const requests: readonly Request[] = [
    { method: "GET", url: clients.itemPath(draftItem.name) },
    { method: "GET", url: "/changes?after=0&limit=1" },
    jsonRequest("POST", "/orders", line),
    jsonRequest("POST", "/holds", line),
  ];
  clients.repeat(strangerEveryMs, () => {
    const request = schedule.pick(requests);
    const headers = { ...request.headers, ...(schedule.chance(0.5) && { "x-forwarded-for": "192.0.2.1" }) };
    callers.sendProbe({ by: undefined }, schedule.pick(ports), { ...request, headers });
  });
}

/**
 * Returns three requests for probing access control: a cacheable read, a stale read that even a partitioned front-end
 * can answer, and a write that has no effect.
 */
function drawProbeRequests(clients: Clients): readonly Request[] {
  const url = clients.itemPath(pickItem(clients.schedule, clients.items).name);
  return [
    { method: "GET", url },
    { method: "GET", url: `${url}?consistency=stale` },
    jsonRequest("POST", "/holds", { name: "No such item", quantity: 1 }),
  ];
}

/**
 * Keeps trying a revoked API key, and tokens signed with it, at every front-end. Call it as soon as the revocation is
 * answered.
 */
export async function useRevokedKey(clients: Clients, callers: Callers, key: ApiKey): Promise<void> {
  for (const pauseMs of revokedKeyPausesMs) {
    for (const port of clients.ports)
      for (const request of drawProbeRequests(clients))
        callers.sendProbe(
          clients.schedule.chance(0.5) ? key : callers.buyerToken(key, "bob", port),
          port,
          request,
        );
    await clients.http.wait(pauseMs);
  }
}

/**
 * Periodically signs a short-lived buyer's token, and uses it before and after it expires. `key` returns the shop's
 * current API key.
 */
export function useExpiringTokens(clients: Clients, callers: Callers, key: () => ApiKey): void {
  const { schedule, ports, http } = clients;
  const use = async (): Promise<void> => {
    if (key().by.keyId === undefined) return;
    const port = schedule.pick(ports);
    const token = callers.buyerToken(key(), "eve", port, 200);
    for (let i = 0; i < usesPerExpiringToken; i++) {
      callers.sendProbe(token, port, schedule.pick(drawProbeRequests(clients)));
      await http.wait(600);
    }
  };
  clients.repeat(expiringTokenIntervalMs, () => void use());
}
