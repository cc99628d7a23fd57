/**
 * Manages a front-end's waiting rooms, one for each sale. A room is created when its first buyer polls. It then
 * regularly reports its buyers to the leader, which replies with the sale's state.
 */

import { foldName } from "../../../market/values/names.ts";
import type { BackgroundHooks, FeatureSample } from "../../http/feature-api.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { WaitingRoom } from "./room.ts";
import { SaleReads } from "./sale-reads.ts";

const reportEveryMs = 500;
/** An empty room is closed after this time without a request. */
const roomIdleTimeoutMs = 10_000;
/**
 * The longest grace period for overdue polls while the front-end has a backlog of requests. Such a poll may be stuck in
 * the backlog, so its buyer still counts as present. The period is limited because counting departed buyers slows the
 * sale down.
 */
const backlogGraceMsMax = 600_000;

/** The result of looking up a sale's room. `unknown`: there is no such sale. `unavailable`: no leader has answered. */
type RoomLookup = WaitingRoom | "unknown" | "unavailable";

interface RoomSlot {
  room: WaitingRoom | undefined;
  usedMs: number;
  /** When the last query about this sale was sent to the leader. */
  askedMs: number;
  isAsking: boolean;
  /** The callbacks of requests that wait for the leader's next answer about this sale. */
  waiting: ((found: RoomLookup) => void)[];
}

export class WaitingRooms implements BackgroundHooks {
  /** Counts the replies to buyers' polls by status, for the metrics. */
  readonly answerCounts = { waiting: 0, admitted: 0, missed: 0, "sold-out": 0 };
  readonly saleReads: SaleReads;
  readonly #context: RouteContext;
  /** One slot for each sale, keyed by the sale's case-folded name. */
  readonly #slots = new Map<string, RoomSlot>();

  constructor(context: RouteContext) {
    this.#context = context;
    this.saleReads = new SaleReads(context);
  }

  /**
   * Finds a sale's waiting room by the sale's name, and passes the result to `then`, exactly once. If the sale is known
   * to be running, that happens immediately. Otherwise the leader is asked first, because a new sale may have reused
   * the name of an ended one.
   */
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
    return slot.isAsking ? undefined : this.#reportToLeader(name, slot, nowMs);
  }

  tick(nowMs: number): void {
    for (const [name, slot] of this.#slots) {
      if (slot.isAsking || nowMs < slot.askedMs + reportEveryMs) continue;
      if (slot.room?.isEmpty && nowMs > slot.usedMs + roomIdleTimeoutMs) this.#slots.delete(name);
      else this.#reportToLeader(name, slot, nowMs);
    }
  }

  samples(): readonly FeatureSample[] {
    const name = "bazaar_queue_answers_total";
    return Object.entries(this.answerCounts).map(([status, value]) => ({ name, labels: { status }, value }));
  }

  #reportToLeader(name: string, slot: RoomSlot, sentMs: number): void {
    const { idempotencyKeys, now, backlogSinceMs } = this.#context;
    const { room, waiting } = slot;
    Object.assign(slot, { askedMs: sentMs, isAsking: true, waiting: [] });
    // If requests are backlogged, count the buyers who were present when the backlog began, because a buyer's overdue
    // poll may be stuck in it. If that buyer counted as gone, the leader would admit them without reserving a unit for
    // them.
    const caughtUpMs = Math.max(backlogSinceMs(), sentMs - backlogGraceMsMax);
    const report = room && {
      sale: room.view.sale.id,
      frontend: room.id,
      census: room.takeCensus(caughtUpMs),
    };
    const query = { kind: "sale", name, withCensus: true, ...(report && { report }) } as const;
    this.saleReads.ask(query, (answer) => {
      const rows = answer?.views;
      const [view] = rows ?? [];
      let found: RoomLookup = rows === undefined ? "unavailable" : "unknown";
      if (view !== undefined) {
        found = room?.view.sale.id === view.sale.id ? room : new WaitingRoom(idempotencyKeys, view, now());
        found.update(view, sentMs, now());
      }
      if (rows !== undefined)
        slot.room = typeof found === "object" && view?.sale.state !== "ended" ? found : undefined;
      slot.isAsking = false;
      for (const then of waiting) then(found);
      // Answer the requests that arrived while the leader was being asked. If it found no running sale, ask again for
      // them, because the sale may have been created in the meantime.
      if (slot.room !== undefined) for (const then of slot.waiting.splice(0)) then(slot.room);
      else if (slot.waiting.length > 0) this.#reportToLeader(name, slot, now());
      else this.#slots.delete(name);
    });
  }
}
