/** Gives the buyers' history to the checkers (lab/check), and puts their verdict into plain words. */
import { countWithNoun } from "../../../src/protocol/process-events.ts";
import { checkByPosition } from "../../check/by-position.ts";
import type { Operation, Recording } from "../../check/history.ts";
import { type Contradiction, checkLinearizable } from "../../check/linearizable.ts";
import type { VerdictView } from "../protocol.ts";
import { explainViolationForLearners } from "./proof.ts";
import { playgroundMarket } from "./shop.ts";

const initialItems = playgroundMarket.items.map(({ name, quantity }) => ({
  item: name,
  quantity,
  volume: 0,
}));
/**
 * The linearizability search may explore this many states in addition to one per operation. A longer search would
 * freeze the page.
 */
const extraSearchStatesMax = 10_000;

/**
 * Checks the buyers' operations for consistency, and returns a verdict for the page. In these operations, `client`
 * holds the request's id.
 *
 * `doubled` has the ids of the requests that are known to have taken stock twice. It is used only to explain a
 * violation, never to decide the verdict.
 */
export function judgeBuyerHistory(
  operations: readonly Operation[],
  doubled: ReadonlySet<number> = new Set(),
): VerdictView {
  const hasPositions = operations.some(({ position }) => position !== undefined);
  const history: Recording = {
    header: { complete: true, initial: initialItems, ...(!hasPositions && { positions: false }) },
    operations,
  };
  const search = checkLinearizable(history, {
    configurationsMax: operations.length + extraSearchStatesMax,
  });
  const byPosition = hasPositions ? checkByPosition(history) : undefined;
  const violation = byPosition?.kind === "illegal" ? byPosition.violations[0] : undefined;
  const contradiction = search.contradictions[0] ?? (violation && { violation });
  if (contradiction !== undefined) return violationVerdict(history, contradiction, doubled);
  const noProof = { proof: undefined, requests: [] };
  if (search.kind === "undecided" && !hasPositions)
    return {
      kind: "undecided",
      text: "The checker gave up: too many orders have an unknown outcome.",
      ...noProof,
    };
  const answers = operations.filter(({ end }) => end !== null).length;
  const text =
    answers === 0
      ? "No buyer has an answer yet."
      : `The checker has read the buyers' ${countWithNoun(answers, "answer")}, and found no contradiction.`;
  const hint = doubled.size > 0 ? " But a purchase has taken stock twice: look the item up." : "";
  return { kind: "holds", text: text + hint, ...noProof };
}

function violationVerdict(
  history: Recording,
  contradiction: Contradiction,
  doubled: ReadonlySet<number>,
): VerdictView {
  const { violation, deadEnd } = contradiction;
  const proof = explainViolationForLearners(history, contradiction);
  const shown = deadEnd?.stuck.value?.quantity;
  if (deadEnd === undefined || shown === undefined) {
    const finding =
      deadEnd === undefined
        ? violation.message
        : `no single shop could have given them all for ${deadEnd.stuck.item}`;
    const text = `The checker rejects the answers: ${finding}.`;
    return { kind: "broken", text, proof, requests: violation.operations.map(({ client }) => client) };
  }
  const { stuck, state } = deadEnd;
  const orders = history.operations.filter(({ op, item }) => op === "order" && item === stuck.item);
  const isStale = shown > state.quantity;
  const culprit = isStale
    ? orders.findLast(({ status, end }) => status === 200 && end !== null && end <= stuck.start)
    : orders.find(({ client }) => doubled.has(client));
  const outcome = culprit?.number === undefined ? "never confirmed" : `confirmed as order #${culprit.number}`;
  const cause = isStale
    ? `Order #${culprit?.number} was confirmed before, but the answer does not show it.`
    : `One purchase, ${outcome}, took stock more than once.`;
  const finding = `A buyer was told that the stock of ${stuck.item} is ${shown}, but the buyers' orders leave ${state.quantity}.`;
  return {
    kind: "broken",
    text: culprit === undefined ? finding : `${finding} ${cause}`,
    proof,
    requests: [...new Set(culprit === undefined ? violation.operations : [culprit, stuck])].map(
      ({ client }) => client,
    ),
  };
}
