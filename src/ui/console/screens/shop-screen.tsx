/** A demo storefront with two buyers side by side. If both try to buy the last unit, only one gets it. */

import type { JSX } from "preact";
import { type ApiError, userFacingErrorMessage } from "../../model/error-message.ts";
import { formatDuration, formatInteger, plural } from "../../shared/format.ts";
import {
  formatMoney,
  type Hold,
  hasSimpleStock,
  type Item,
  loadItems,
  type Order,
  unwrapReply,
  useAsyncData,
} from "../../shared/market-data.ts";
import {
  ActionButton,
  EmptyState,
  LinkButton,
  MissingPermission,
  type ScreenProps,
  Section,
  Select,
  StaleDataWarning,
} from "../../shared/parts.tsx";
import { QueuesNote } from "../../shared/queues-note.tsx";
import { useTabState } from "./use-tab-state.ts";

const refreshMs = 2_000;
const holdSeconds = 300;
const shownResultsMax = 6;
const stockChangeRetriesMax = 5;

interface BuyerActionResult {
  readonly isGood: boolean;
  readonly text: string;
  readonly order?: number;
}

type ResultsByBuyer = Partial<Record<Buyer, readonly BuyerActionResult[]>>;
const buyers = ["Ana", "Ben"] as const;
type Buyer = (typeof buyers)[number];

interface BuyerWindowProps extends ScreenProps {
  readonly buyer: Buyer;
  readonly item: Item;
  readonly results: readonly BuyerActionResult[];
  readonly buy: () => Promise<void>;
  readonly tell: (result: BuyerActionResult) => void;
}

function BuyerWindow({ state, actions, buyer, item, results, buy, tell }: BuyerWindowProps): JSX.Element {
  const [hold, setHold] = useTabState<Pick<Hold, "id">>(`hold of ${buyer}`);
  const mayBuy = state.rights.control;
  const reserve = async (): Promise<void> => {
    actions.confirmSimulation();
    const requested = { name: item.name, quantity: 1, expiresIn: holdSeconds, customer: buyer };
    const reply = await actions.market("POST", "holds", requested);
    if (reply.status === 200) {
      setHold({ id: unwrapReply<Hold>(reply).id });
      tell({ isGood: true, text: `reserved for ${holdSeconds / 60} minutes` });
    } else tell({ isGood: false, text: replyErrorMessage(reply.body) });
  };
  const pay = async (): Promise<void> => {
    const reply = await actions.market("POST", `holds/${hold?.id}/confirm`);
    setHold(undefined);
    if (reply.status !== 200) return tell({ isGood: false, text: replyErrorMessage(reply.body) });
    const { number } = unwrapReply<Order>(reply);
    tell({ isGood: true, text: "paid", order: number });
  };
  const letGo = async (): Promise<void> => {
    const reply = await actions.market("DELETE", `holds/${hold?.id}`);
    setHold(undefined);
    if (reply.status !== 200) return tell({ isGood: false, text: replyErrorMessage(reply.body) });
    tell({ isGood: true, text: "gave the unit back" });
  };
  return (
    <section class="card buyer" aria-label={`${buyer}'s window`}>
      <h2>{buyer}'s window</h2>
      <p class="price">{formatMoney(item.price, item.currency)}</p>
      <p>{item.quantity === 0 ? "Sold out" : `${formatInteger(item.quantity)} left`}</p>
      <div class="remedy">
        {hold === undefined ? (
          <>
            <ActionButton key="buy" label="Buy one" kind="primary" disabled={!mayBuy} run={buy} />
            <ActionButton key="reserve" label="Reserve one" disabled={!mayBuy} run={reserve} />
          </>
        ) : (
          <>
            <ActionButton key="pay" label="Pay" kind="primary" run={pay} />
            <ActionButton key="back" label="Give it back" run={letGo} />
          </>
        )}
      </div>
      <ul class="results" aria-live="polite">
        {results.map(({ isGood, text, order }, i) => (
          <li key={results.length - i} class={isGood ? "good" : "bad"}>
            {text}
            {order !== undefined && (
              <>
                : <LinkButton text={`order ${order}`} click={() => actions.go(`/orders/${order}`)} />
              </>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

const replyErrorMessage = (body: unknown): string =>
  userFacingErrorMessage(
    (body as { error?: ApiError } | null)?.error ?? { message: "The market did not answer." },
  );

/** The units that the "Leave only one" button removed from stock, remembered so that they can be put back. */
interface RemovedStock {
  readonly id: number;
  readonly name: string;
  readonly quantity: number;
}

export function ShopScreen(props: ScreenProps): JSX.Element {
  const { state, actions } = props;
  const { resource, rights } = state;
  const [chosen, setChosen] = useTabState<string>("shop's item");
  const [removed = [], , updateRemoved] = useTabState<readonly RemovedStock[]>("removed stock");
  const [results = {}, , updateResults] = useTabState<ResultsByBuyer>("buyers' results");
  const {
    data: items,
    failure,
    reload,
  } = useAsyncData(resource, () => loadItems(actions, resource), refreshMs);
  const item = items?.find(({ name }) => name === chosen) ?? items?.[0];
  if (item === undefined)
    return (
      <EmptyState>
        {failure || (items === undefined ? "Loading …" : "The market has no items yet.")}
      </EmptyState>
    );
  const tell = (buyer: Buyer, result: BuyerActionResult): void => {
    updateResults((before) => ({
      ...before,
      [buyer]: [result, ...(before?.[buyer] ?? [])].slice(0, shownResultsMax),
    }));
    reload();
  };
  const buy = async (buyer: Buyer): Promise<void> => {
    actions.confirmSimulation();
    const reply = await actions.market("POST", "orders", { name: item.name, quantity: 1, customer: buyer });
    if (reply.status !== 200) return tell(buyer, { isGood: false, text: replyErrorMessage(reply.body) });
    const { number } = unwrapReply<Order>(reply);
    tell(buyer, { isGood: true, text: `bought in ${formatDuration(reply.tookMs)}`, order: number });
  };
  const noteRemoved = ({ id, name, quantity }: RemovedStock): void => {
    updateRemoved((before = []) => {
      const total = quantity + (before.find((each) => each.id === id)?.quantity ?? 0);
      return [
        ...before.filter((each) => each.id !== id),
        ...(total > 0 ? [{ id, name, quantity: total }] : []),
      ];
    });
    reload();
  };
  const leaveOne = async (): Promise<void> => {
    actions.confirmSimulation();
    const { id, name } = item;
    for (let tries = 0; ; tries++) {
      const earlier = actions
        .unanswered<{ delta: number }>("PATCH", `${resource}/${id}`)
        .find(({ delta }) => delta !== removed.find((each) => each.id === id)?.quantity);
      const current = (await loadItems(actions, resource)).find((each) => each.id === id) ?? item;
      const quantity = earlier ? -earlier.delta : current.quantity - 1;
      if (quantity === 0) return reload();
      const reply = await actions.market("PATCH", `${resource}/${id}`, { delta: -quantity });
      // A 409 means that somebody bought units since the stock was read.
      if (reply.status === 409 && tries < stockChangeRetriesMax) continue;
      unwrapReply(reply);
      return noteRemoved({ id, name, quantity });
    }
  };
  const putBack = async ({ id, name, quantity }: RemovedStock): Promise<void> => {
    unwrapReply(await actions.market("PATCH", `${resource}/${id}`, { delta: quantity }));
    noteRemoved({ id, name, quantity: -quantity });
  };
  return (
    <div class="stack">
      <Section title="Two buyers, one stock">
        <StaleDataWarning failure={failure} />
        <MissingPermission state={state} right="control" text="Open another one that may buy" />
        <div class="row">
          <Select
            label="Item"
            value={item.name}
            options={(items ?? []).map(({ name, quantity }) => [name, `${name} (${quantity})`] as const)}
            choose={setChosen}
          />
          <ActionButton
            label="Leave only one"
            disabled={!rights.control || !hasSimpleStock(item)}
            run={leaveOne}
          />
          {removed.map((stock) => (
            <ActionButton
              key={stock.id}
              label={`Put ${plural(stock.quantity, "unit")} of ${stock.name} back`}
              run={() => putBack(stock)}
            />
          ))}
          <ActionButton
            label="Both buy at the same moment"
            kind="primary"
            disabled={!rights.control}
            run={async () => {
              actions.confirmSimulation();
              const open = actions.unanswered<{ name: string; customer?: Buyer }>("POST", "orders");
              const waiting = buyers.filter((buyer) =>
                open.some(({ name, customer }) => name === item.name && customer === buyer),
              );
              await Promise.all((waiting.length > 0 ? waiting : buyers).map(buy));
            }}
          />
        </div>
        <p class="muted">
          {plural(item.quantity, "unit")} of {item.name} left, {formatInteger(item.held)} reserved. Open this
          page in two windows to compete with somebody else.
        </p>
        <QueuesNote actions={actions} item={item} items={items ?? []} />
        {state.shoppers?.running === true && (
          <p class="muted">
            Shoppers buy it too, and sell some back, unless it has a sale or a waiting list. For a fair fight,
            send them home under Break it.
          </p>
        )}
      </Section>
      <div class="columns">
        {buyers.map((buyer) => (
          <BuyerWindow
            {...props}
            key={buyer}
            buyer={buyer}
            item={item}
            results={results[buyer] ?? []}
            buy={() => buy(buyer)}
            tell={(result) => tell(buyer, result)}
          />
        ))}
      </div>
    </div>
  );
}
