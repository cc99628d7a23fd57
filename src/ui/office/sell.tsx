/**
 * The root component of the back office, which the console also shows as its Sell area. It selects the screen for the
 * URL, among those that the user may see.
 */

import type { FunctionComponent, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { EmptyState } from "../shared/parts.tsx";
import { CashBookScreen } from "./cash-book.tsx";
import { EarlierWriteWatch } from "./earlier-write.tsx";
import { HoldsScreen } from "./holds.tsx";
import { ImportScreen } from "./import.tsx";
import { ItemList } from "./item-list.tsx";
import { ItemPage } from "./item-page.tsx";
import { ApiKeysScreen } from "./keys.tsx";
import { LocationsScreen } from "./locations.tsx";
import {
  type Api,
  type MarketApi,
  type Office,
  OfficeContext,
  type OfficeNavigation,
  type Scope,
} from "./office.ts";
import { OrderList } from "./order-list.tsx";
import { OrderPage } from "./order-page.tsx";
import { OverviewScreen } from "./overview.tsx";
import { Heading } from "./pieces.tsx";
import { SalesScreen } from "./sales.tsx";
import { SearchBox, SearchResultsScreen } from "./search.tsx";
import { ToShipScreen } from "./to-ship.tsx";
import { UnsettledScreen } from "./unsettled.tsx";
import { WaitingListsScreen } from "./waiting-lists.tsx";
import { WaitingWork } from "./waiting-work.ts";
import { WebhooksScreen } from "./webhooks.tsx";

interface OfficeScreen {
  readonly path: string;
  readonly title: string;
  /**
   * The screen is shown only if the user's API key has one of these scopes. This check is only a convenience, because
   * the market itself enforces the scopes.
   */
  readonly scopes: readonly Scope[];
  readonly Page: FunctionComponent;
  readonly DetailPage?: FunctionComponent<{ readonly id: string }>;
}

const generalScopes = ["read", "checkout", "stock"] as const;

const screens: readonly OfficeScreen[] = [
  { path: "/", title: "Overview", scopes: ["read"], Page: OverviewScreen },
  { path: "/orders", title: "Orders", scopes: ["read", "checkout"], Page: OrderList, DetailPage: OrderPage },
  { path: "/ship", title: "To ship", scopes: ["read", "fulfill"], Page: ToShipScreen },
  { path: "/unsettled", title: "Unsettled", scopes: ["read"], Page: UnsettledScreen },
  { path: "/cash", title: "Cash book", scopes: ["read"], Page: CashBookScreen },
  { path: "/items", title: "Items", scopes: generalScopes, Page: ItemList, DetailPage: ItemPage },
  { path: "/holds", title: "Holds", scopes: ["read", "checkout"], Page: HoldsScreen },
  { path: "/sales", title: "Sales", scopes: generalScopes, Page: SalesScreen },
  { path: "/waiting", title: "Waiting lists", scopes: ["read", "checkout"], Page: WaitingListsScreen },
  { path: "/locations", title: "Locations", scopes: generalScopes, Page: LocationsScreen },
  { path: "/import", title: "Import", scopes: ["stock"], Page: ImportScreen },
  { path: "/keys", title: "Keys", scopes: ["admin"], Page: ApiKeysScreen },
  { path: "/webhooks", title: "Webhooks", scopes: ["admin"], Page: WebhooksScreen },
];

/** The search results screen is not in the navigation menu. It is reached only through the search box. */
const searchResultsScreen: OfficeScreen = {
  path: "/search",
  title: "Search",
  scopes: generalScopes,
  Page: SearchResultsScreen,
};

const toastDurationMs = { here: 10_000, elsewhere: 3_000 } as const;

const hasAnyScope = (has: readonly Scope[], needed: readonly Scope[]): boolean =>
  has.some((scope) => scope === "admin" || needed.includes(scope));

export const allowedOfficeScreens = (scopes: readonly Scope[]): readonly OfficeScreen[] =>
  screens.filter((each) => hasAnyScope(scopes, each.scopes));

/**
 * Finds the screen for a path such as `/orders/7`. `screen` is undefined if it does not exist or `scopes` do not allow
 * it.
 */
export function officeScreenAt(
  place: string,
  scopes: readonly Scope[],
): { screen: OfficeScreen | undefined; id: string | undefined } {
  const [, path, id] = /^(\/[a-z]*)(?:\/(\d+))?(?:\?|$)/.exec(place) ?? [];
  const allowed = [...allowedOfficeScreens(scopes), searchResultsScreen];
  return {
    screen: allowed.find((each) => each.path === path) ?? (path === "/" ? allowed[0] : undefined),
    id,
  };
}

export function SellArea(props: {
  readonly place: string;
  readonly caller: Api["Caller"];
  readonly addresses: OfficeNavigation;
  readonly api: MarketApi;
  /** Gets the paths of the screens on which work waits, for the menu. */
  onWaiting(paths: readonly string[]): void;
}): JSX.Element {
  const { place, caller, addresses, api } = props;
  const { currency, decimals, scopes } = caller;
  const [{ changes, message }, setLatest] = useState({ changes: 0, message: "" });
  // Hide the success message after a delay. It stays briefly even after navigation, because saving a change often opens
  // another screen.
  const shownAt = useRef({ changes, place });
  if (shownAt.current.changes !== changes) shownAt.current = { changes, place };
  useEffect(() => {
    const timer = setTimeout(
      // The timer may fire after the next change, before this effect is cleaned up.
      () => setLatest((latest) => (latest.changes === changes ? { changes, message: "" } : latest)),
      shownAt.current.place === place ? toastDurationMs.here : toastDurationMs.elsewhere,
    );
    return () => clearTimeout(timer);
  }, [changes, place]);
  const digits = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
  const amounts = new Intl.NumberFormat("en", { style: "currency", currency, ...digits });
  const office: Office = {
    ...{ ...addresses, ...api, caller, changes },
    query: new URLSearchParams(/\?.*/.exec(place)?.[0]),
    may: (...needed) => hasAnyScope(scopes, needed),
    done: (text) => setLatest((before) => ({ changes: before.changes + 1, message: text })),
    money: (minor) => amounts.format(minor / 10 ** decimals),
  };
  const { screen: found, id } = officeScreenAt(place, scopes);
  const missing = (
    <div class="stack">
      <Heading title="Not here" />
      <EmptyState>There is no such screen, or you have no right to see it.</EmptyState>
    </div>
  );
  return (
    <OfficeContext.Provider value={office}>
      <EarlierWriteWatch />
      {hasAnyScope(scopes, generalScopes) && <SearchBox />}
      {id !== undefined && found?.DetailPage ? (
        <found.DetailPage id={id} key={id} />
      ) : found ? (
        <found.Page />
      ) : (
        missing
      )}
      <WaitingWork place={place} report={props.onWaiting} />
      <div class="toast" role="status">
        {message && <p>{message}</p>}
      </div>
    </OfficeContext.Provider>
  );
}
