/** A sample market's first screen: steps that work in any order, and whose effects appear in the picture of the processes. */

import type { ComponentChildren, JSX } from "preact";
import { quorumStatusOf } from "../../../health/majority.ts";
import { itemNameInUrl } from "../../../market/values/names.ts";
import type { ClusterStatus, ProcessRow } from "../../../protocol/process.ts";
import type { MarketReply } from "../../shared/actions.ts";
import { formatInteger } from "../../shared/format.ts";
import {
  type Api,
  formatMoney,
  type Item,
  loadItems,
  type Order,
  unwrapReply,
  useAsyncData,
} from "../../shared/market-data.ts";
import { ActionButton, LinkButton, type ScreenProps, Select, StaleDataWarning } from "../../shared/parts.tsx";
import { ClusterScreen } from "./cluster-screen.tsx";
import { Diagram } from "./diagram.tsx";
import { useTabState } from "./use-tab-state.ts";

type Answer<Data> = MarketReply & { readonly data: Data };

const refreshMs = 5_000;
const roleTexts = { frontend: "answers you", catalog: "serves items", order: "stores orders" } as const;
/** By the value of `X-Cache`. */
const cacheTexts: Readonly<Record<string, string>> = {
  hit: "Cache hit, and never stale.",
  miss: "Cache miss. Look it up again!",
  bypass: "The cache was not used this time.",
};

const orderText = ({ type, lines, total, currency }: Order): string =>
  `You ${type === "sell" ? "sold" : "bought"} 1 × ${lines[0]?.name} for ${formatMoney(total, currency)}.`;

/** A numbered card. It shows `hint` until it has a `result`, which is a headline and a sentence. */
function Step(props: {
  readonly title: string;
  readonly hint: string;
  readonly result: readonly [string, string | undefined] | undefined;
  readonly children: ComponentChildren;
}): JSX.Element {
  const [headline, text] = props.result ?? ["", props.hint];
  return (
    <li class={props.result ? "card done" : "card"}>
      <h2>{props.title}</h2>
      <div class="remedy">{props.children}</div>
      <p role="status">
        <b key={headline}>{headline}</b> {text}
      </p>
    </li>
  );
}

/** `killedIn` is the cluster's status at the moment when this screen killed its leader. */
function electionResult(killedIn: ClusterStatus, { leader, term }: ClusterStatus): readonly [string, string] {
  const headline = leader !== null && term > killedIn.term ? `${leader} leads now` : "No new leader yet";
  return [headline, `You killed ${killedIn.leader}.`];
}

export function TryScreen(props: ScreenProps): JSX.Element {
  const { cluster, ended } = props.state;
  return cluster === undefined || ended ? (
    <ClusterScreen {...props} />
  ) : (
    <TrySteps {...props} cluster={cluster} />
  );
}

function TrySteps({ state, actions, cluster }: ScreenProps & { cluster: ClusterStatus }): JSX.Element {
  const { resource } = state;
  const ask = async <Data,>(method: "GET" | "POST", path: string, body?: object): Promise<Answer<Data>> => {
    const reply = await actions.market(method, path, body);
    return { ...reply, data: unwrapReply<Data>(reply) };
  };
  // Only the names are shown, and the buttons must also work without a majority.
  const load = () =>
    Promise.all([loadItems(actions, resource, "stale"), ask<Api["Caller"]>("GET", "-/caller")]);
  const { data: [items = [], caller] = [], failure } = useAsyncData(resource, load, refreshMs);
  const [chosen, setChosen] = useTabState<string>("chosen item");
  const [seen, setSeen] = useTabState<Answer<Item>>("look-up");
  const [placed, setPlaced] = useTabState<Answer<Order>>("order");
  // The log position of this screen's last order of each item, by the item's name.
  const [orderedAt, setOrderedAt] = useTabState<Readonly<Record<string, number>>>("order positions");
  const [killedIn, setKilledIn] = useTabState<ClusterStatus>("kill");
  const [found, setFound] = useTabState<Answer<Order>>("found order");

  const name = chosen ?? items[0]?.name ?? "";
  const number = placed?.data.number;
  const isOutdated = seen !== undefined && (seen.position ?? 0) < (orderedAt?.[seen.data.name] ?? 0);
  const dead = cluster.processes.find(({ role, life }) => role === "order" && life === "down");
  const { replicas, needed, spare } = quorumStatusOf(cluster);
  const hasFailover = replicas > needed;
  const lookUp = async (): Promise<void> => setSeen(await ask("GET", `${resource}/${itemNameInUrl(name)}`));
  const trade = async (type: Order["type"]): Promise<void> => {
    const order = await ask<Order>("POST", "orders", { name, quantity: 1, type });
    setPlaced(order);
    setOrderedAt({ ...orderedAt, [name]: order.position ?? 0 });
    setFound(undefined);
  };
  const kill = async (): Promise<void> => {
    if (spare <= 0 || cluster.leader === null)
      throw new Error("No other replica could take over now. See Processes in the menu.");
    await actions.fault({ verb: "kill", name: cluster.leader, stayDown: true });
    setKilledIn(cluster);
    setFound(undefined);
  };
  const find = async (): Promise<void> => setFound(await ask("GET", `orders/${number}`));

  // A reply does not say which of several front-ends sent it.
  const hasOneFrontend = cluster.processes.filter(({ role }) => role === "frontend").length === 1;
  const notes = ({ name: process, role, life, position = 0 }: ProcessRow): JSX.Element => {
    const badges = [
      role === "frontend" && hasOneFrontend && seen && (isOutdated ? "invalidated" : `cache ${seen.cache}`),
      process === cluster.leader && (killedIn && cluster.term > killedIn.term ? "new leader" : "leader"),
      role === "order" && life === "ready" && position >= (placed?.position ?? Infinity) && "your order",
    ];
    return (
      <>
        <small>{roleTexts[role]}</small>
        <p>
          {badges.map(
            (text) =>
              text && (
                <mark key={text} data-text={text}>
                  {text}
                </mark>
              ),
          )}
        </p>
      </>
    );
  };
  return (
    <div class="try stack">
      <StaleDataWarning failure={failure} />
      <ol>
        <Step
          title="Look an item up"
          hint="Do it twice, and watch the cache."
          result={
            seen && [
              `${formatInteger(seen.data.quantity)} ${seen.data.name} left`,
              isOutdated ? "That was before your order. Look again!" : cacheTexts[seen.cache ?? ""],
            ]
          }
        >
          <Select
            label="Item"
            value={name}
            options={items.map((it) => [it.name, it.name])}
            choose={setChosen}
          />
          <ActionButton label="Look up" disabled={!name} run={lookUp} />
        </Step>
        <Step
          title="Place an order"
          hint={replicas > 1 ? "Watch it being copied." : "Watch it being stored."}
          result={placed && [`Order #${number}`, orderText(placed.data)]}
        >
          <ActionButton label="Buy one" disabled={!name} run={() => trade("buy")} />
          {caller?.data.sides?.includes("sell") && (
            <ActionButton label="Sell one" run={() => trade("sell")} />
          )}
        </Step>
        {hasFailover && (
          <Step
            title="Kill the leader"
            hint={dead ? `${dead.name} is down.` : "A real process, and a real kill -9."}
            result={killedIn && electionResult(killedIn, cluster)}
          >
            <ActionButton
              label={dead ? `Start ${dead.name} again` : "Kill it"}
              kind={dead ? "plain" : "danger"}
              run={dead ? () => actions.fault({ verb: "start", name: dead.name }) : kill}
            />
          </Step>
        )}
        <Step
          title="Find your order"
          hint={placed ? "Is it still there?" : "Place an order first."}
          result={found && [`Order #${found.data.number} is safe`, orderText(found.data)]}
        >
          <ActionButton label="Find my order" disabled={!placed} run={find} />
        </Step>
      </ol>
      <div class="card picture">
        <Diagram cluster={cluster} flows={false} notes={notes} />
      </div>
      <p class="row">
        {placed && <LinkButton text="Trace your order" click={() => actions.go(`/orders/${number}`)} />}
        <LinkButton text="Race for the last unit" click={() => actions.go("/shop")} />
        {hasFailover && <LinkButton text="Break more" click={() => actions.go("/break")} />}
        <LinkButton text="Open the back office" click={() => actions.go("/sell")} />
      </p>
    </div>
  );
}
