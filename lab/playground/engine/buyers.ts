/**
 * The playground's HTTP clients for one simulated system: the *visitor*, who is the person using the page, and the
 * *crowd* of automatic buyers. They send each request once, without retries, and pass the answers to the history
 * checkers.
 */
import { seededRandom } from "../../../src/lib/random.ts";
import { insufficientStockReason, type Operation } from "../../check/history.ts";
import type { Schedule } from "../../sim/machines/schedule.ts";
import type { Outcome, Request } from "../../sim/modules/http.ts";
import { answerFacts } from "../../sim/world/answer-facts.ts";
import { createHttpClient, type Reply } from "../../sim/world/http-client.ts";
import type { ItemName, RequestView, VerdictView } from "../protocol.ts";
import type { Narrate, SystemImplementation } from "./implementation.ts";
import { judgeBuyerHistory } from "./judge.ts";
import { keepNewest } from "./newest.ts";
import { requestText } from "./proof.ts";
import { addressOf, playgroundMarket } from "./shop.ts";

/** The buyers' request timeout. It is longer than the retry period of the front-end in both simulated systems. */
const timeoutMs = 15_000;
/** An automatic buyer pauses for a random time up to this long after each order. */
const maxBuyerPauseMs = 4_000;
const maxShownRequestsPerSender = 8;
/**
 * Each check of the history reads all of it. So an automatic buyer's answer triggers a check only if the number of
 * answers has grown by this factor since the last check.
 */
const growthBetweenChecks = 1.02;

type Sender = RequestView["by"];

export interface BuyerRequest {
  readonly by: Sender;
  operation: Operation;
  answer?: RequestView["answer"];
  trace?: readonly string[];
}

export function createBuyers(schedule: Schedule, narrate: Narrate, system: SystemImplementation) {
  let lastVerdict: VerdictView = judgeBuyerHistory([]);
  /** The unanswered requests of the person using the page, keyed by their HTTP request objects. */
  const pending = new Map<object, BuyerRequest>();
  const outdatedLookUps = new Set<number>();
  /** The requests that are passed to the checkers. After a violation, only the requests that prove it are kept. */
  const history = new Set<BuyerRequest>();
  const recentBySender: Record<Sender, BuyerRequest[]> = { visitor: [], crowd: [] };
  /** The indexes of the automatic buyers whose shopping loops are running. */
  const activeBuyers = new Set<number>();
  /** The number of the newest order that was confirmed to the visitor. */
  let newestOrderNumber: number | undefined;
  let crowdSize = 0;
  let lastId = 0;
  let answerCount = 0;
  let answerCountAtLastCheck = 0;
  const http = createHttpClient(schedule);

  async function runBuyerLoop(buyer: number): Promise<void> {
    // Each buyer has its own seeded random generator, so that it pauses for the same times in each of the two systems
    // that the playground compares.
    const random = seededRandom(buyer);
    activeBuyers.add(buyer);
    await http.wait((random() * maxBuyerPauseMs) / 4);
    while (buyer < crowdSize) {
      await lookUp("Rope", "crowd");
      await buy("Rope", 1, "crowd");
      await http.wait(random() * maxBuyerPauseMs);
    }
    activeBuyers.delete(buyer);
  }

  function lookUp(item: ItemName, by: Sender = "visitor"): Promise<void> {
    const asked = { client: ++lastId, op: "read", item } as const;
    return send(by, asked, { method: "GET", url: `/${playgroundMarket.resource}/${item}` });
  }

  function buy(item: ItemName, quantity: number, by: Sender = "visitor"): Promise<void> {
    const asked = { client: ++lastId, op: "order", side: "buy", item, quantity } as const;
    // `reference` lets the playground find the order in the replicas' logs. Neither simulated system uses it to detect
    // duplicates.
    const body = JSON.stringify({ name: item, quantity, reference: `${asked.client}` });
    const headers = { "content-type": "application/json" };
    return send(by, asked, { method: "POST", url: "/orders", headers, body });
  }

  async function send(
    by: Sender,
    asked: Omit<Operation, "start" | "end" | "status">,
    sent: Request,
  ): Promise<void> {
    const start = http.nowNs;
    const request: BuyerRequest = { by, operation: { ...asked, start, end: null, status: null } };
    keepNewest(recentBySender[by], request, maxShownRequestsPerSender);
    if (lastVerdict.kind !== "broken") history.add(request);
    if (by === "visitor") pending.set(sent, request);
    const outcome = await http.request(addressOf("frontend-1").port, sent, timeoutMs);
    pending.delete(sent);
    const end = http.nowNs;
    const isDecided = outcome.kind === "reply" && outcome.status < 500;
    const { text, ...facts } = isDecided
      ? readReply(asked.op, outcome)
      : { text: failureText(asked.op, outcome) };
    request.answer = { text, isOk: isDecided && outcome.status === 200, tookMs: (end - start) / 1e6 };
    narrate(`A buyer is told: “${text}”.`, { processes: ["frontend-1"], part: "requests" });
    if (isDecided) {
      request.operation = { ...request.operation, ...facts, end, status: outcome.status };
      if (asked.op === "read" && isFromCache(outcome)) noteIfOutdated(request.operation);
      if (by === "visitor" && asked.op === "order")
        newestOrderNumber = request.operation.number ?? newestOrderNumber;
      if (
        ++answerCount >= answerCountAtLastCheck * growthBetweenChecks ||
        by === "visitor" ||
        crowdSize === 0
      )
        checkHistory();
    } else if (asked.op !== "order" || hadNoEffect(outcome)) history.delete(request);
  }

  function noteIfOutdated({ client, item, value }: Operation): void {
    const stock = system.stock().find((each) => each.item === item);
    if (stock !== undefined && stock.quantity !== value?.quantity) outdatedLookUps.add(client);
  }

  function checkHistory(): void {
    if (lastVerdict.kind === "broken") return;
    answerCountAtLastCheck = answerCount;
    const operations = [...history].map(({ operation }) => operation);
    const verdict = judgeBuyerHistory(
      operations.filter(({ op, end }) => op === "order" || end !== null),
      { doubled: system.doubled, outdated: outdatedLookUps },
    );
    lastVerdict = verdict;
    if (verdict.kind !== "broken") return;
    for (const request of history)
      if (!verdict.requests.includes(request.operation.client)) history.delete(request);
  }

  return {
    buy,
    lookUp,
    get newestOrderNumber() {
      return newestOrderNumber;
    },
    pending,

    /** The hint does not wait for the next check, because stock can be taken again after the last answer. */
    get verdict(): VerdictView {
      if (lastVerdict.kind !== "holds" || !system.doubled?.size) return lastVerdict;
      return {
        ...lastVerdict,
        text: `${lastVerdict.text} But a purchase has taken stock twice: look the item up.`,
      };
    },

    get crowdSize(): number {
      return crowdSize;
    },

    setCrowd(size: number): void {
      crowdSize = size;
      if (size === 0 && answerCount > answerCountAtLastCheck) checkHistory();
      for (let buyer = 0; buyer < size; buyer++) if (!activeBuyers.has(buyer)) void runBuyerLoop(buyer);
    },

    /** Asks for the visitor's newest confirmed order, if there is one. */
    async queryNewestOrder(): Promise<void> {
      const number = newestOrderNumber;
      if (number === undefined) return;
      const asked = { client: ++lastId, op: "query", number } as const;
      await send("visitor", asked, { method: "GET", url: `/orders/${number}` });
    },

    view(): readonly RequestView[] {
      const evidence = lastVerdict.kind === "broken" ? history : [];
      const requests = new Set([...evidence, ...recentBySender.visitor, ...recentBySender.crowd]);
      return [...requests].map(toRequestView).sort((a, b) => a.id - b.id);
    },
  };
}
export type Buyers = ReturnType<typeof createBuyers>;

function toRequestView({ by, operation, answer, trace = [] }: BuyerRequest): RequestView {
  const { client, start } = operation;
  return { id: client, by, text: requestText(operation), sentMs: start / 1e6, answer, trace };
}

/**
 * Whether a request certainly had no effect, because its connection was refused or it got status 503. Such an order is
 * removed from the history. If it was carried out anyway, the checkers then find an unexplained order.
 */
const hadNoEffect = (outcome: Outcome): boolean =>
  outcome.kind === "refused" || (outcome.kind === "reply" && outcome.status === 503);

function failureText(op: Operation["op"], outcome: Outcome): string {
  const failure = outcome.kind === "reply" ? `Error ${outcome.status}` : "No answer";
  if (op !== "order") return failure;
  return `${failure}: ${hadNoEffect(outcome) ? "nothing was ordered" : "the outcome is unknown"}`;
}

const isFromCache = ({ headers }: Pick<Reply, "headers">): boolean =>
  headers.get("x-cache")?.toLowerCase() === "hit";

function readReply(op: Operation["op"], reply: Reply): Partial<Operation> & { text: string } {
  const { status, headers } = reply;
  const position = headers.has("bazaar-position") ? { position: Number(headers.get("bazaar-position")) } : {};
  // The playground's prices never change, so its proofs leave them out.
  const { value: { priceMinor: _, ...value } = {}, ...facts } = answerFacts(op, reply);
  const told = (text: string) => ({ ...position, ...facts, ...("quantity" in value && { value }), text });
  if (op === "query")
    return told(
      status === 404 ? "There is no such order" : `The order is for ${facts.quantity} ${facts.item}`,
    );
  if (status !== 200)
    return told(
      `Refused: ${facts.reason === insufficientStockReason ? `${value.quantity} in stock` : facts.reason}`,
    );
  if (op === "order") return told(`Confirmed as order #${facts.number}`);
  return told(`${value.quantity} in stock${isFromCache(reply) ? ", from the cache" : ""}`);
}
