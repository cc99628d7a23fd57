/**
 * The ways in which a rehearsal's greedy buyers try to beat the waiting room: polling early, often and at every
 * front-end, collecting several tickets, and buying without an admission.
 */
import type { Buyer, BuyerContext, GreedyTricks } from "./buyer.ts";
import type { Cheat } from "./tally.ts";

/** How many tickets a greedy buyer takes at each front-end. */
const ticketsPerFrontend = 2;
/** How many extra polls a greedy buyer sends between two regular ones. */
const extraPolls = 2;

export function greedyTricks(buyer: Buyer, { api, tally, frontends, opensMs }: BuyerContext): GreedyTricks {
  let questions = 0;
  let hasStolen = false;
  const firstTicket = (): string | undefined => buyer.tickets.keys().next().value;

  async function tryHold(cheat: Cheat, ticket: string | undefined): Promise<void> {
    const { error } = await buyer.requestHold(ticket);
    // A `customer-limit` refusal also counts as a successful cheat: the market checks purchase limits only after the
    // waiting room has let the request through.
    tally.recordCheat(cheat, error === undefined || error.reason === "customer-limit");
  }

  async function steal(): Promise<void> {
    const stolen = tally.admittedTicket;
    if (hasStolen || stolen === undefined || stolen.customer === buyer.role.customer) return;
    hasStolen = true;
    tally.recordCheat("another's-ticket", (await buyer.sendQueueRequest(stolen.ticket)).error === undefined);
    await tryHold("another's-ticket", stolen.ticket);
  }

  return {
    async onArrival() {
      for (let asked = 0; asked < ticketsPerFrontend * frontends; asked++)
        await buyer.pollQueue(undefined, asked);
      await tryHold("no-ticket", undefined);
      const reply = await buyer.requestHold(firstTicket());
      const hold = reply.error === undefined ? reply.data : undefined;
      // Getting the hold counts as a successful cheat only if it was made before the sale opened. On a slow machine,
      // the request may arrive after the buyer was properly admitted.
      tally.recordCheat("before-admission", hold !== undefined && Date.parse(hold.at) < opensMs);
      return hold;
    },
    async wait(ms) {
      const dueMs = Date.now() + ms;
      for (let asked = 0; asked < extraPolls; asked++) {
        await api.sleep((dueMs - Date.now()) / (extraPolls + 1 - asked));
        // Alternate between requesting another waiting-room ticket and polling with one of the tickets obtained so far.
        const collected = [...buyer.tickets.keys()];
        const ticket = asked % 2 === 0 ? undefined : collected[questions % collected.length];
        await buyer.pollQueue(ticket, questions++);
      }
      await steal();
      await api.sleep(dueMs - Date.now());
    },
    async afterHold() {
      await tryHold("second-purchase", firstTicket());
      await steal();
    },
  };
}
