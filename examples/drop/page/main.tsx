/** Draws the page: the product, its sizes with their live stock, and the buyer's next step. */
import { render } from "preact";
import { formatMoney } from "../shop/currency.ts";
import { type BuyerState, connectBuyer } from "./buyer.ts";
import { type ButtonAction, currentStep } from "./step.ts";

/**
 * The messages for a buyer who returns from the payment page, keyed by the URL fragment that the shop's server sets.
 */
const outcomeTexts = new Map([
  ["#refunded", "This payment could not buy a pair, so we have refunded it."],
  ["#refund-pending", "This payment could not buy a pair. Your refund has begun, and can take some days."],
  [
    "#refund-failed",
    "This payment could not buy a pair, and we could not refund it yet. We will contact you.",
  ],
  ["#gone", "This basket has ended. Nothing was charged."],
  ["#cancelled", "This order was cancelled. You get your money back."],
  ["#failed", "The payment has failed. Nothing was charged."],
  ["#unknown", "We are still checking your payment. You will get the pair or your money."],
  ["#pending", "Your basket ended before you paid. When the money arrives, you get the pair or a refund."],
]);

let state: BuyerState = { stock: [] };
let selectedItemName: string | undefined;
let runningActionLabel: string | undefined;
const paymentOutcome = location.hash;
let notice = outcomeTexts.get(paymentOutcome);
history.replaceState(null, "", "/");

let redraw = (): void => {};
const buyer = await connectBuyer((change) => {
  state = { ...state, ...change };
  redraw();
}).catch((error: Error) => {
  render(<p role="alert">The shop cannot open: {error.message}</p>, document.body);
  throw error;
});
// The "#pending" notice tells the buyer that their basket expired before they paid. Hide it if they still have a hold
// or an order, because their bank debit then began in time.
if (paymentOutcome === "#pending" && (state.hold ?? state.order) !== undefined) notice = undefined;

async function runAction({ label, question, run, done }: ButtonAction): Promise<void> {
  if (question !== undefined && !confirm(question)) return;
  [runningActionLabel, notice] = [label, undefined];
  redraw();
  notice = await run().then(
    () => done ?? notice,
    (error: Error) => error.message,
  );
  if (runningActionLabel === label) runningActionLabel = undefined;
  redraw();
}

function Button({ action, kind }: { readonly action: ButtonAction | undefined; readonly kind: string }) {
  return (
    action && (
      <button
        type="button"
        class={kind}
        disabled={runningActionLabel === action.label}
        onClick={() => void runAction(action)}
      >
        {action.label}
      </button>
    )
  );
}

function SizePicker() {
  const own = state.order?.lines[0]?.name ?? state.hold?.lines[0]?.name ?? state.entry?.name;
  selectedItemName = own ?? selectedItemName;
  const choose = (name: string): void => {
    selectedItemName = name;
    redraw();
  };
  return (
    <fieldset disabled={own !== undefined}>
      <legend>Size (EU)</legend>
      {buyer.sizes.map(({ name, options, quantity }) => {
        const { available = quantity, held = 0 } = state.stock.find((one) => one.name === name) ?? {};
        return (
          <label key={name} class={available === 0 ? "taken" : ""}>
            <input
              type="radio"
              name="size"
              checked={name === selectedItemName}
              onChange={() => choose(name)}
            />
            <b>{options?.size ?? name}</b>{" "}
            <small>{available > 0 ? `${available} left` : held > 0 ? "in a basket" : "sold out"}</small>
          </label>
        );
      })}
    </fieldset>
  );
}

function Page() {
  const { title, text, figure, hint, primary, secondary } = currentStep(buyer, state, selectedItemName);
  const { priceMinor = 0, currency = "EUR" } =
    buyer.sizes.find(({ name }) => name === selectedItemName) ?? buyer.sizes[0] ?? {};
  const sum = (field: "available" | "held"): number =>
    state.stock.reduce((total, one) => total + one[field], 0);
  return (
    <main>
      <div class="stage">
        <span class="brand">drop.</span>
        {state.stock.length > 0 && (
          <span class="counter">
            <b>{sum("available")} left</b>
            {sum("held") > 0 && ` · ${sum("held")} in baskets`}
          </span>
        )}
        <img src="/shoe.svg" width="640" height="340" alt="A cream running shoe with an orange wing" />
      </div>
      <div class="product">
        <h1>{buyer.product}</h1>
        <span class="price">{formatMoney(priceMinor, currency)}</span>
        <p>Made once. One pair for each customer.</p>
        <SizePicker />
      </div>
      <section class="step" aria-labelledby="step">
        <p role="alert">{notice}</p>
        <div aria-live="polite">
          <h2 id="step">{title}</h2>
          <p>{text}</p>
        </div>
        {figure && <span class="figure">{figure}</span>}
        <div class="actions">
          <Button action={secondary} kind="secondary" />
          <Button action={primary} kind="primary" />
          {!primary && hint && <p class="hint">{hint}</p>}
        </div>
      </section>
    </main>
  );
}

redraw = () => render(<Page />, document.body);
redraw();
setInterval(redraw, 250);
if (buyer.hasTicket) void runAction({ label: "Join the queue", run: buyer.joinQueue });
