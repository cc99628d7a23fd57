/**
 * Simulated clients that place holds. After a while, each client confirms, releases or extends its hold, or abandons
 * it. Some act just when the hold expires, and some send two of these requests at once. Like all writes, these requests
 * are retried with the same idempotency key until they are answered.
 */
import type { HoldState, Operation } from "../../check/history.ts";
import { drawOrderRequest } from "../../sim/market/order-requests.ts";
import { readItem } from "../../sim/market/reads.ts";
import { writeUntilAnswered } from "../../sim/market/retried-write.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import type { Write } from "../../sim/market/writes.ts";
import {
  confirmHoldWrite,
  extendHoldWrite,
  type PlacedHold,
  placeHoldWrite,
  queryHold,
  releaseHoldWrite,
} from "./requests.ts";

export const situations = [
  "units were held",
  "a hold was extended",
  "a hold was confirmed",
  "a hold was released",
  "a hold was shown as expired",
  "a request came after its hold had expired",
  "two requests wanted to end the same hold",
] as const;
export type HoldSituation = (typeof situations)[number];

/** Hold durations in seconds. They are short, so that many holds expire during their confirmation. */
const holdDurations = [1, 1, 2, 3, 5, 10, 60] as const;
/** A client waits for a hold to expire only if the hold lasts at most this many seconds. */
const expiryWaitSecondsMax = 2;
const queryChance = 0.3;
const referenceChance = 0.2;
/**
 * The ids of clients that place holds start here, so that they do not collide with the ids of other simulated clients.
 */
const firstHoldClientId = 2_000_000;

export function createHoldClients({ clients, reached }: SimulationContext<HoldSituation>) {
  const { schedule, http, ports, items } = clients;
  const createdHolds: PlacedHold[] = [];
  let lastClientId = firstHoldClientId;
  let lastKeyNumber = 0;

  async function holdAndFollowUp(client: number): Promise<void> {
    const expiresIn = schedule.pick(holdDurations);
    const order = { ...drawOrderRequest(schedule, items), side: "buy" } as const;
    const made = await send(client, placeHoldWrite(order, expiresIn));
    if (made?.status !== 200 || made.hold === undefined) return;
    const held: PlacedHold = { hold: made.hold, lines: order.lines, reference: order.reference };
    createdHolds.push(held);
    const plan = schedule.pick([
      "confirm",
      "confirm",
      "confirm late",
      "release",
      "extend",
      "race",
      "watch",
      "watch",
    ]);
    const isLate = plan === "confirm late" || plan === "race";
    // Aim for about the time when the hold expires. The market counts whole seconds, so that may be up to a second
    // after `expiresIn`.
    const lateMs = expiresIn * 1_000 * (0.6 + 0.4 * schedule.random()) + schedule.pick([0, 500, 1_500]);
    await http.wait(isLate ? lateMs : 1_500 * schedule.random());
    if (plan === "watch") return watchExpiry(client, held, expiresIn);
    if (schedule.chance(queryChance)) void query(client, held);
    if (plan === "extend") {
      const seconds = schedule.pick(holdDurations);
      await send(client, extendHoldWrite(held, seconds));
      await http.wait(Math.min(5, seconds) * 1_000 * (0.5 + 0.4 * schedule.random()));
    }
    if (plan === "release") await send(client, releaseHoldWrite(held));
    else if (plan === "race") await raceToEndHold(client, held);
    else await confirm(client, held);
    if (schedule.chance(queryChance)) await query(client, held);
    readItems(client, held);
  }

  async function query(client: number, held: PlacedHold): Promise<HoldState | undefined> {
    const state = await queryHold(clients, client, held);
    if (state === "expired") reached("a hold was shown as expired");
    return state;
  }

  /** Reads the hold's items at every front-end, so that the checkers notice a cache that still shows the old stock. */
  function readItems(client: number, { lines }: PlacedHold): void {
    if (clients.isStopped) return;
    for (const item of new Set(lines.map((line) => line.item)))
      for (const port of ports) void readItem(clients, client, port, item);
  }

  /**
   * Lets the hold expire while reading its items, which keeps them cached. After the expiry, every front-end must show
   * the units as returned.
   */
  async function watchExpiry(client: number, held: PlacedHold, expiresIn: number): Promise<void> {
    if (expiresIn > expiryWaitSecondsMax) return;
    await http.wait(expiresIn * 900);
    let state: HoldState | undefined = "active";
    while (!clients.isStopped && (state === "active" || state === undefined)) {
      await probeCachesOnChange(client, held);
      state = await query(client, held);
    }
    readItems(client, held);
  }

  /**
   * Polls one of the hold's items at one front-end every few milliseconds. When the item changes, reads it at all other
   * front-ends at once: none may still show the old state.
   */
  async function probeCachesOnChange(client: number, { lines }: PlacedHold): Promise<void> {
    const from = schedule.pick(ports);
    const item = schedule.pick(lines).item;
    let last: number | undefined;
    for (let i = 0; i < 20; i++) {
      const position = await readItem(clients, client, from, item);
      if (position !== last && i > 0)
        for (const port of ports) if (port !== from) void readItem(clients, client, port, item);
      last = position;
      await http.wait(8 * schedule.random());
    }
  }

  function confirm(client: number, held: PlacedHold): Promise<Operation | undefined> {
    return send(client, confirmHoldWrite(held, schedule.chance(referenceChance) ? "paid" : undefined));
  }

  /**
   * Sends a confirmation concurrently with a release or a second confirmation of the same hold. At most one may
   * succeed.
   */
  async function raceToEndHold(client: number, held: PlacedHold): Promise<void> {
    const other = schedule.chance(0.5) ? send(client, releaseHoldWrite(held)) : confirm(client, held);
    const answers = await Promise.all([confirm(client, held), other]);
    if (answers.filter((answer) => answer?.status === 200).length === 1)
      reached("two requests wanted to end the same hold");
  }

  async function send(client: number, write: Write): Promise<Operation | undefined> {
    if (clients.isStopped) return undefined;
    const key = `hold-key-${++lastKeyNumber}`;
    const answer = await writeUntilAnswered(clients, { client, write, key });
    const situation = answer && coverageLabelFor(answer);
    if (situation !== undefined) reached(situation);
    return answer;
  }

  return {
    /** Starts a new client about every `everyMs` milliseconds. */
    start(everyMs: number): void {
      clients.repeat(everyMs, () => {
        if (!clients.isBusy) void holdAndFollowUp(++lastClientId);
      });
    },

    /** Queries the final state of every hold, and retries until each query is answered. */
    async queryAllHolds(): Promise<void> {
      await Promise.all(createdHolds.map((held) => http.insist(100, () => query(lastClientId, held))));
    },
  };
}

const coverageLabelBySuccessfulOp: Partial<Record<Operation["op"], HoldSituation>> = {
  hold: "units were held",
  "extend-hold": "a hold was extended",
  "confirm-hold": "a hold was confirmed",
  "release-hold": "a hold was released",
};

function coverageLabelFor({ op, status, reason }: Operation): HoldSituation | undefined {
  if (status === 200) return coverageLabelBySuccessfulOp[op];
  return reason === "hold-expired" ? "a request came after its hold had expired" : undefined;
}
