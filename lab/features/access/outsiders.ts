/** Simulated callers that a market must reject: anonymous callers once it requires keys, revoked keys, and expired tokens. */
import type { Clients } from "../../sim/market/clients.ts";
import { drawOrderRequest, pickItem } from "../../sim/market/order-requests.ts";
import { writeUntilAnswered } from "../../sim/market/retried-write.ts";
import { jsonRequest, order } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { Callers, Key } from "./callers.ts";

const strangerClient = 4_000_000;
const strangerEveryMs = 300;
/** The pauses between the rounds in which a revoked key is tried at every front-end. */
const pausesMs = [5, 100, 400, 1_500, 3_000] as const;
const expiringEveryMs = 5_000;
const expiringUses = 5;

/**
 * Starts anonymous clients that read items and place orders. They send no idempotency key, so they do not retry an
 * order whose answer is lost.
 */
export function startStrangers(clients: Clients, callers: Callers): void {
  const { schedule, items, ports } = clients;
  const sender = callers.sender(() => ({ by: undefined }));
  clients.repeat(strangerEveryMs, () => {
    const url = clients.pathOf(pickItem(schedule, items).name);
    for (const port of ports) callers.probe({ by: undefined }, port, { method: "GET", url });
    if (clients.isBusy) return;
    const write = order(drawOrderRequest(schedule, items));
    const own = { ...write, request: { ...write.request, sender } };
    void writeUntilAnswered(
      clients,
      { client: strangerClient, write: own, key: undefined },
      schedule.pick(ports),
    );
  });
}

/** Three test requests: a cacheable read, a read that a partitioned front-end can answer, and a write that has no effect. */
function probes(clients: Clients): readonly Request[] {
  const url = clients.pathOf(pickItem(clients.schedule, clients.items).name);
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
export async function useRevokedKey(clients: Clients, callers: Callers, key: Key): Promise<void> {
  for (const pauseMs of pausesMs) {
    for (const port of clients.ports)
      for (const request of probes(clients))
        callers.probe(clients.schedule.chance(0.5) ? key : callers.token(key, "bob", port), port, request);
    await clients.http.wait(pauseMs);
  }
}

/**
 * Periodically signs a short-lived buyer's token, and uses it before and after it expires. `key` returns the shop's
 * current API key.
 */
export function useExpiringTokens(clients: Clients, callers: Callers, key: () => Key): void {
  const { schedule, ports, http } = clients;
  const use = async (): Promise<void> => {
    if (key().by.keyId === undefined) return;
    const port = schedule.pick(ports);
    const token = callers.token(key(), "eve", port, 200);
    for (let i = 0; i < expiringUses; i++) {
      callers.probe(token, port, schedule.pick(probes(clients)));
      await http.wait(600);
    }
  };
  clients.repeat(expiringEveryMs, () => void use());
}
