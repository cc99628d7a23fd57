/**
 * The root component of the back office (the console's Sell area). It routes a URL to a screen that the user may see.
 */
import type { FunctionComponent, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Empty } from "../shared/parts.tsx";
import { Holds } from "./holds.tsx";
import { Import } from "./import.tsx";
import { ItemList } from "./item-list.tsx";
import { ItemPage } from "./item-page.tsx";
import { Keys } from "./keys.tsx";
import { Locations } from "./locations.tsx";
import {
  type Addresses,
  type Api,
  type MarketApi,
  type Office,
  OfficeContext,
  type Scope,
} from "./office.ts";
import { OrderList } from "./order-list.tsx";
import { OrderPage } from "./order-page.tsx";
import { Overview } from "./overview.tsx";
import { Heading } from "./pieces.tsx";
import { Sales } from "./sales.tsx";
import { Search, SearchBox } from "./search.tsx";
import { ToShip } from "./to-ship.tsx";
import { WaitingLists } from "./waiting-lists.tsx";
import { Webhooks } from "./webhooks.tsx";

interface SellScreen {
  readonly path: string;
  readonly title: string;
  /**
   * The screen is shown if the API key has one of these scopes. This is only a convenience: the market enforces the
   * scopes.
   */
  readonly scopes: readonly Scope[];
  readonly Page: FunctionComponent;
  readonly DetailPage?: FunctionComponent<{ readonly id: string }>;
}

const anyScope = ["read", "checkout", "stock"] as const;

const screens: readonly SellScreen[] = [
  { path: "/", title: "Overview", scopes: ["read"], Page: Overview },
  { path: "/orders", title: "Orders", scopes: ["read", "checkout"], Page: OrderList, DetailPage: OrderPage },
  { path: "/ship", title: "To ship", scopes: ["read", "fulfill"], Page: ToShip },
  { path: "/items", title: "Items", scopes: anyScope, Page: ItemList, DetailPage: ItemPage },
  { path: "/holds", title: "Holds", scopes: ["read", "checkout"], Page: Holds },
  { path: "/sales", title: "Sales", scopes: anyScope, Page: Sales },
  { path: "/waiting", title: "Waiting lists", scopes: ["read", "checkout"], Page: WaitingLists },
  { path: "/locations", title: "Locations", scopes: anyScope, Page: Locations },
  { path: "/import", title: "Import", scopes: ["stock"], Page: Import },
  { path: "/keys", title: "Keys", scopes: ["admin"], Page: Keys },
  { path: "/webhooks", title: "Webhooks", scopes: ["admin"], Page: Webhooks },
];

/** The search results screen is not in the navigation menu. It is reached only through the search box. */
const searchResultsScreen: SellScreen = { path: "/search", title: "Search", scopes: anyScope, Page: Search };

const messageMs = { here: 10_000, elsewhere: 3_000 } as const;

const allows = (has: readonly Scope[], needed: readonly Scope[]): boolean =>
  has.some((scope) => scope === "admin" || needed.includes(scope));

export const sellScreens = (scopes: readonly Scope[]): readonly SellScreen[] =>
  screens.filter((each) => allows(scopes, each.scopes));

/**
 * Finds the screen for a path such as `/orders/7`. `screen` is undefined if it does not exist or `scopes` do not allow
 * it.
 */
export function sellScreenAt(
  place: string,
  scopes: readonly Scope[],
): { screen: SellScreen | undefined; id: string | undefined } {
  const [, path, id] = /^(\/[a-z]*)(?:\/(\d+))?(?:\?|$)/.exec(place) ?? [];
  const allowed = [...sellScreens(scopes), searchResultsScreen];
  return {
    screen: allowed.find((each) => each.path === path) ?? (path === "/" ? allowed[0] : undefined),
    id,
  };
}

export function Sell(props: {
  readonly place: string;
  readonly caller: Api["Caller"];
  readonly addresses: Addresses;
  readonly api: MarketApi;
}): JSX.Element {
  const { place, caller, addresses, api } = props;
  const { currency, decimals, scopes } = caller;
  const [{ changes, message }, setLatest] = useState({ changes: 0, message: "" });
  // Keep a success message visible briefly after navigating, because saving a change often opens another screen.
  const shownAt = useRef({ changes, place });
  if (shownAt.current.changes !== changes) shownAt.current = { changes, place };
  useEffect(() => {
    const timer = setTimeout(
      () => setLatest({ changes, message: "" }),
      shownAt.current.place === place ? messageMs.here : messageMs.elsewhere,
    );
    return () => clearTimeout(timer);
  }, [changes, place]);
  const digits = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
  const amounts = new Intl.NumberFormat("en", { style: "currency", currency, ...digits });
  const office: Office = {
    ...{ ...addresses, ...api, caller, changes },
    query: new URLSearchParams(/\?.*/.exec(place)?.[0]),
    may: (...needed) => allows(scopes, needed),
    done: (text) => setLatest((before) => ({ changes: before.changes + 1, message: text })),
    money: (minor) => amounts.format(minor / 10 ** decimals),
  };
  const { screen: found, id } = sellScreenAt(place, scopes);
  const missing = (
    <div class="stack">
      <Heading title="Not here" />
      <Empty>There is no such screen, or you have no right to see it.</Empty>
    </div>
  );
  return (
    <OfficeContext.Provider value={office}>
      {allows(scopes, anyScope) && <SearchBox />}
      {id !== undefined && found?.DetailPage ? (
        <found.DetailPage id={id} key={id} />
      ) : found ? (
        <found.Page />
      ) : (
        missing
      )}
      <div class="toast" role="status">
        {message && <p>{message}</p>}
      </div>
    </OfficeContext.Provider>
  );
}
