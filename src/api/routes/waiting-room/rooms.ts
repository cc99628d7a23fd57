/**
 * A front-end's waiting rooms. A room opens with its first buyer. It then sends reports to the leader, which replies
 * with the sale's state.
 */

import { foldName } from "../../../market/values/names.ts";
import type { BackgroundHooks, FeatureSample } from "../../http/feature-api.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { Room } from "./room.ts";
import { SaleReads } from "./sale-reads.ts";

const reportEveryMs = 500;
/** An empty room is closed after this time without a request. */
const idleMs = 10_000;
/** A backlog keeps overdue buyers in the census for at most so long. Those who have really left slow the sale meanwhile. */
const backlogMsMax = 600_000;

/** `unknown`: there is no such sale. `unavailable`: no leader has answered. */
type RoomLookup = Room | "unknown" | "unavailable";

interface Slot {
  room: Room | undefined;
  usedMs: number;
  /** When the last read was sent. */
  askedMs: number;
  isAsking: boolean;
  /** Requests that wait for the next read. */
  waiting: ((found: RoomLookup) => void)[];
}

export class Rooms implements BackgroundHooks {
  /** Answers to buyers, by their status. */
  readonly answers = { waiting: 0, admitted: 0, missed: 0, "sold-out": 0 };
  readonly reads: SaleReads;
  readonly #context: RouteContext;
  /** One slot for each sale, keyed by the sale's folded name. */
  readonly #slots = new Map<string, Slot>();

  constructor(context: RouteContext) {
    this.#context = context;
    this.reads = new SaleReads(context);
  }

  /** Calls `then` exactly once; at once if the sale is known to be running. The name of an ended sale may be used again. */
  find(given: string, then: (found: RoomLookup) => void): void {
    const [name, nowMs] = [foldName(given), this.#context.now()];
    const slot = this.#slots.get(name) ?? {
      room: undefined,
      usedMs: 0,
      askedMs: 0,
      isAsking: false,
      waiting: [],
    };
    slot.usedMs = nowMs;
    if (slot.room !== undefined) return then(slot.room);
    this.#slots.set(name, slot);
    slot.waiting.push(then);
    return slot.isAsking ? undefined : this.#ask(name, slot, nowMs);
  }

  tick(nowMs: number): void {
    for (const [name, slot] of this.#slots) {
      if (slot.isAsking || nowMs < slot.askedMs + reportEveryMs) continue;
      if (slot.room?.isEmpty && nowMs > slot.usedMs + idleMs) this.#slots.delete(name);
      else this.#ask(name, slot, nowMs);
    }
  }

  samples(): readonly FeatureSample[] {
    const name = "bazaar_queue_answers_total";
    return Object.entries(this.answers).map(([status, value]) => ({ name, labels: { status }, value }));
  }

  #ask(name: string, slot: Slot, sentMs: number): void {
    const { idempotencyKeys, now, backlogSinceMs } = this.#context;
    const { room, waiting } = slot;
    Object.assign(slot, { askedMs: sentMs, isAsking: true, waiting: [] });
    // An overdue buyer's poll may be in the backlog. If they counted as gone, the threshold would pass them uncounted.
    const caughtUpMs = Math.max(backlogSinceMs(), sentMs - backlogMsMax);
    const report = room && {
      sale: room.view.sale.id,
      frontend: room.id,
      census: room.takeCensus(caughtUpMs),
    };
    const query = { kind: "sale", name, withCensus: true, ...(report && { report }) } as const;
    this.reads.ask(query, (answer) => {
      const rows = answer?.views;
      const [view] = rows ?? [];
      let found: RoomLookup = rows === undefined ? "unavailable" : "unknown";
      if (view !== undefined) {
        found = room?.view.sale.id === view.sale.id ? room : new Room(idempotencyKeys, view, now());
        found.update(view, sentMs, now());
      }
      if (rows !== undefined)
        slot.room = typeof found === "object" && view?.sale.state !== "ended" ? found : undefined;
      slot.isAsking = false;
      for (const then of waiting) then(found);
      // Requests that arrived during the read may concern a sale that was created after it.
      if (slot.room !== undefined) for (const then of slot.waiting.splice(0)) then(slot.room);
      else if (slot.waiting.length > 0) this.#ask(name, slot, now());
      else this.#slots.delete(name);
    });
  }
}
