/** Decides what the page says to the buyer now, and which buttons it offers. */
import type { Order } from "bazaar";
import type { Buyer, BuyerState } from "./buyer.ts";

export interface ButtonAction {
  readonly label: string;
  /** If set, the buyer must confirm this question before the action runs. */
  readonly question?: string;
  readonly run: () => Promise<void>;
  /** The message to show when the action has succeeded. */
  readonly done?: string;
}

export interface Step {
  readonly title: string;
  readonly text: string;
  /** A value shown in large type beside the title: a countdown, or the buyer's place in the queue. */
  readonly figure?: string;
  /** A text that is shown in place of the buttons. */
  readonly hint?: string;
  readonly primary?: ButtonAction;
  readonly secondary?: ButtonAction;
}

/** The longest time for which an ordinary basket is held. A hold that lasts longer is waiting for a bank debit. */
const basketMsMax = 86_400_000;

/** Formats a duration as `4:05` or `12:04:05`. */
function formatCountdown(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1_000));
  const parts = [Math.floor(seconds / 3_600), Math.floor(seconds / 60) % 60, seconds % 60];
  return parts
    .map((part) => `${part}`.padStart(2, "0"))
    .join(":")
    .replace(/^(00:)?0?/, "");
}

function orderStep(buyer: Buyer, order: Order): Step {
  const { number, exchange, fulfillment = "unfulfilled" } = order;
  if (fulfillment !== "unfulfilled")
    return { title: "On their way", text: `We have shipped order ${number}.` };
  return {
    title: "They are yours",
    text: `Order ${number} ${exchange === undefined ? "is paid" : `replaces order ${exchange.of}`}. Thank you!`,
    secondary: {
      label: "Cancel the order",
      question: `Cancel order ${number}? Your pair goes to the next buyer.`,
      run: () => buyer.cancel(order),
      done: "Your order is cancelled. You get your money back.",
    },
  };
}

/**
 * Returns what to show a buyer who has an order, a basket or a place on the waiting list, and otherwise `undefined`.
 */
function purchaseStep(buyer: Buyer, { order, hold, entry }: BuyerState): Step | undefined {
  if (order !== undefined) return orderStep(buyer, order);
  if (hold !== undefined) {
    const leftMs = Date.parse(hold.expiresAt) - buyer.now();
    if (leftMs > basketMsMax)
      return {
        title: "Waiting for your bank",
        text: "We keep your pair until the money arrives.",
        hint: "This can take some days",
      };
    return {
      title: hold.offer ? "A pair came back" : "In your basket",
      text: "Nobody else can buy it until the time is up.",
      figure: formatCountdown(leftMs),
      primary: { label: "Pay now", run: () => buyer.pay(hold) },
      secondary: { label: "Give it back", run: () => buyer.release(hold) },
    };
  }
  if (entry === undefined) return undefined;
  return {
    title: "On the waiting list",
    text: "When it is your turn, we reserve a pair and send you a mail.",
    figure: `#${entry.place ?? "?"}`,
    secondary: { label: "Leave the list", run: () => buyer.leaveList(entry) },
  };
}

/** Returns the text and buttons to show the buyer now. `chosen` is the item name of the selected shoe size. */
export function currentStep(buyer: Buyer, state: BuyerState, chosen: string | undefined): Step {
  const own = purchaseStep(buyer, state);
  if (own !== undefined) return own;

  const { queue, stock } = state;
  const join = { label: "Join the queue", run: buyer.joinQueue };
  const opensInMs = buyer.opensAt - buyer.now();
  if (opensInMs > 0) {
    const figure = formatCountdown(opensInMs);
    return queue === undefined
      ? { title: "Opens in", text: "Join any time before. Places are drawn by lot.", figure, primary: join }
      : {
          title: "You are in the draw",
          text: "Keep this page open. Reloading gains nothing.",
          figure,
          hint: "Your place is drawn at the opening",
        };
  }
  if (queue?.status === "waiting" || queue?.status === "missed") {
    const figure = queue.place === undefined ? "…" : `#${queue.place}`;
    const text =
      queue.sale === "paused"
        ? "The sale is paused. You keep your place."
        : queue.available === 0
          ? "Every pair is in a basket. Some may come back."
          : "Keep this page open. Your turn comes by itself.";
    return {
      title: "In the queue",
      text,
      figure,
      hint: queue.place === 1 ? "You are next" : "Your place is an estimate",
    };
  }

  const hint = "Choose your size";
  const isGone = stock.length > 0 && stock.every(({ available, held }) => available + held === 0);
  if (chosen !== undefined && stock.find(({ name }) => name === chosen)?.available === 0) {
    const primary = { label: "Join the waiting list", run: () => buyer.joinList(chosen) };
    const title = isGone ? "Sold out" : "This size is taken";
    return { title, text: "Pairs that come back go to the waiting list.", primary };
  }
  if (isGone) return { title: "Sold out", text: "Pairs that come back go to the waiting list.", hint };

  // The time left for an admitted buyer. It is infinite once the sale has ended, because everybody is then admitted
  // without a time limit.
  const turnMs =
    queue?.status === "admitted" ? queue.at + 1_000 * (queue.expiresIn ?? Infinity) - buyer.now() : 0;
  if (turnMs <= 0)
    return { title: "The sale is on", text: "Buyers are let in as pairs are free.", primary: join };
  return {
    title: "It is your turn",
    text: "Put a pair in your basket before the time is up.",
    hint,
    ...(turnMs < Infinity && { figure: formatCountdown(turnMs) }),
    ...(chosen !== undefined && {
      primary: { label: "Put in the basket", run: () => buyer.reserve(chosen) },
    }),
  };
}
