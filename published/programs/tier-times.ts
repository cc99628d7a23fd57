/** Measures a request's time in each tier, as Pygmy's report does. Replies carry the times in `Server-Timing`. */
import type { Headers } from "../protocol/headers.ts";
import type { Role } from "../wires/codec/wire.ts";

const timingHeader = "server-timing";
const tiersBehind: Readonly<Record<Role, readonly Role[]>> = {
  frontend: ["order", "catalog"],
  order: ["catalog"],
  catalog: [],
};

export function createTierTimes(ownRole: Role) {
  /** For each request in progress, by its trace id: the milliseconds that it has spent in the tiers behind this one. */
  const requests = new Map<string | undefined, Map<Role, number>>();

  return {
    /** Adds the times to the reply of `answer`. A tier's time includes its waiting for other tiers. */
    async measure<Reply extends { readonly headers: Headers }>(
      trace: string | undefined,
      answer: () => Promise<Reply>,
    ): Promise<Reply> {
      // A request that comes back to this tier, such as the invalidation for an order, is being measured already.
      if (trace === undefined || requests.has(trace)) return await answer();
      const [times, startMs] = [new Map<Role, number>([[ownRole, 0]]), performance.now()];
      requests.set(trace, times);
      const reply = await answer().finally(() => requests.delete(trace));
      times.set(ownRole, performance.now() - startMs);
      const timing = Array.from(times, ([role, ms]) => `${role};dur=${ms.toFixed(3)}`).join(", ");
      return { ...reply, headers: { ...reply.headers, [timingHeader]: timing } };
    },

    /** Counts the times in another tier's reply. */
    add(trace: string | undefined, headers: Headers): void {
      const times = requests.get(trace);
      for (const role of tiersBehind[ownRole]) {
        const [, ms] = new RegExp(`${role};dur=([\\d.]+)`).exec(headers[timingHeader] ?? "") ?? [];
        if (ms !== undefined) times?.set(role, (times.get(role) ?? 0) + Number(ms));
      }
    },
  };
}
export type TierTimes = ReturnType<typeof createTierTimes>;
