/** The console's root component: the Sell, Cluster and Learn areas, and a one-line summary of the market's health. */

import type { FunctionComponent, JSX } from "preact";
import { useState } from "preact/hooks";
import { accessStatus } from "../../../health/access-status.ts";
import { judgeCluster } from "../../model/judge-cluster.ts";
import { tierProblems } from "../../model/tier-verdicts.ts";
import type { ViewState } from "../../model/view-state.ts";
import type { Api, MarketApi, OfficeNavigation, Scope } from "../../office/office.ts";
import { WhenLoaded } from "../../office/pieces.tsx";
import { allowedOfficeScreens, officeScreenAt, SellArea } from "../../office/sell.tsx";
import type { ConsoleActions } from "../../shared/actions.ts";
import { plural } from "../../shared/format.ts";
import { useAsyncData } from "../../shared/market-data.ts";
import { type NavigationGroup, PageLayout } from "../../shared/page-layout.tsx";
import { MissingPermission, type ScreenProps } from "../../shared/parts.tsx";
import { ClusterScreen } from "./cluster-screen.tsx";
import { FaultInjectionScreen } from "./fault-injection-screen.tsx";
import { LessonsScreen } from "./lessons-screen.tsx";
import { OrderScreen } from "./order-screen.tsx";
import { PromisesScreen } from "./promises-screen.tsx";
import { ReplayScreen } from "./replay-screen.tsx";
import { ShopScreen } from "./shop-screen.tsx";
import { TiersScreen } from "./tiers-screen.tsx";
import { TimelineScreen } from "./timeline-screen.tsx";
import { TryScreen } from "./try-screen.tsx";

interface Screen {
  readonly path: string;
  readonly title: string;
  readonly Page: FunctionComponent<ScreenProps & { readonly detail: string | undefined }>;
}

const tryScreen: Screen = { path: "/", title: "Try to lose an order", Page: TryScreen };

const clusterScreens: readonly Screen[] = [
  { path: "/tiers", title: "Tiers", Page: TiersScreen },
  { path: "/processes", title: "Processes", Page: ClusterScreen },
  { path: "/timeline", title: "Timeline", Page: TimelineScreen },
  { path: "/orders", title: "Trace an order", Page: OrderScreen },
  { path: "/replay", title: "Replay", Page: ReplayScreen },
];

const learnScreens: readonly Screen[] = [
  { path: "/lessons", title: "Lessons", Page: LessonsScreen },
  { path: "/break", title: "Break it", Page: FaultInjectionScreen },
  { path: "/promises", title: "Promises", Page: PromisesScreen },
  { path: "/shop", title: "Two buyers", Page: ShopScreen },
];

export interface AppProps {
  readonly state: ViewState;
  readonly actions: ConsoleActions;
  readonly api: MarketApi;
  /** The path, including its query string. */
  readonly path: string;
  /** The state of the connection to the console's server. */
  readonly connection: "live" | "lost" | "refused";
}

function healthSummary(
  { cluster, ended }: ViewState,
  connection: AppProps["connection"],
): readonly [tone: string, text: string, explainedAt?: string] {
  if (ended) return ["bad", "The market has stopped"];
  if (connection === "lost") return ["bad", "Connecting …"];
  if (cluster === undefined) return ["odd", "Connecting …"];
  const { outage, problems } = judgeCluster(cluster);
  // Each of the user's own tiers has a notice, which reports no fault.
  const unwatched = cluster.externalTiers?.length ?? 0;
  const count = problems.length - unwatched;
  if (count === 0) return ["good", unwatched > 0 ? "No fault is seen" : "All is well"];
  if (outage === undefined) return ["odd", `${plural(count, "thing")} to look at`, "/processes"];
  return [
    "bad",
    outage,
    tierProblems(cluster).some(({ title }) => title === outage) ? "/tiers" : "/processes",
  ];
}

/** Builds a link to a console path, keeping the access token in the URL fragment. */
const hrefWithToken = (path: string): string => path + location.hash;

const sellPath = (place: string): string => `/sell${place.replace(/^\/(?=\?|$)/, "")}`;

/** Converts a console path to a path within the Sell area (the back office). Undefined for paths of other areas. */
function pathInSellArea(path: string): string | undefined {
  if (path === "/stock") return "/items";
  const [, rest] = /^\/sell(?:\/|(?=\?|$))(.*)/.exec(path) ?? [];
  return rest === undefined ? undefined : `/${rest}`;
}

/**
 * Converts the console's permissions to the equivalent API key scopes. The console has no scopes of its own, because it
 * uses an operator's token instead of an API key.
 */
const consoleScopes = ({ rights }: ViewState): readonly Scope[] =>
  rights.control ? ["read", "checkout", "stock"] : ["read"];

function ConsoleSellArea({
  state,
  actions,
  api,
  place,
  onWaiting,
}: AppProps & { readonly place: string; onWaiting(paths: readonly string[]): void }): JSX.Element {
  const loaded = useAsyncData("caller", async () => (await api.request<Api["Caller"]>("GET", "caller")).data);
  const addresses: OfficeNavigation = {
    href: (to) => hrefWithToken(sellPath(to)),
    go: (to) => actions.go(sellPath(to)),
    trace: (order) => hrefWithToken(`/orders/${order}`),
  };
  return (
    <WhenLoaded loaded={loaded}>
      {(caller) => (
        <>
          <MissingPermission
            state={state}
            right="control"
            text="Open another one that may change orders and items"
          />
          <SellArea
            place={place}
            addresses={addresses}
            api={api}
            onWaiting={onWaiting}
            caller={{ ...caller, scopes: consoleScopes(state) }}
          />
        </>
      )}
    </WhenLoaded>
  );
}

/** Replaces every screen, because what the page last heard of the market is no longer true. */
function TokenRefused(): JSX.Element {
  const status = (
    <span class="summary bad" role="status">
      This address has no valid token
    </span>
  );
  return (
    <PageLayout market="" areas={[]} status={status}>
      <h1>Open the console's current address</h1>
      <p>
        The console runs, but its address is new at every start. Bazaar has printed it in the terminal, after
        the word <code>console</code>. Open the whole address, here or in another tab.
      </p>
    </PageLayout>
  );
}

export function App(props: AppProps): JSX.Element {
  const { state, actions, path, connection } = props;
  const [waiting, setWaiting] = useState<readonly string[]>([]);
  if (connection === "refused") return <TokenRefused />;
  // The published protocols have no back office, no holds, and no log to search.
  const isCourse = state.isPublished === true;
  const isOffered = ({ path: to }: Screen): boolean =>
    isCourse ? !["/orders", "/lessons", "/shop"].includes(to) : to !== "/tiers";
  const place = isCourse ? undefined : pathInSellArea(path);
  const [, first = "", detail] = /^\/([a-z-]*)(?:\/(\d+))?/.exec(path) ?? [];
  const learning = state.rights.isSample ? [tryScreen, ...learnScreens] : learnScreens;
  const screen =
    [...clusterScreens, ...learning].filter(isOffered).find((each) => each.path === `/${first}`) ??
    clusterScreens.find(isOffered);
  const current = place === undefined ? screen : officeScreenAt(place, consoleScopes(state)).screen;
  const [tone, summary, explainedAt] = healthSummary(state, connection);
  const kinds = state.cluster === undefined ? [] : accessStatus(state.cluster).kinds;
  const area = (
    title: string,
    screens: readonly Omit<Screen, "Page">[],
    pathOf = (to: string): string => to,
  ): NavigationGroup => ({
    title,
    links: screens.map((each) => ({
      ...each,
      href: hrefWithToken(pathOf(each.path)),
      isCurrent: each === current,
      hasWork: waiting.includes(each.path),
    })),
  });
  // Hide the Learn area by default if the market requires API keys, because such a market sells real goods.
  const isForLearning = state.rights.lab || isCourse || kinds.includes("open");
  const areas = [
    ...(isCourse ? [] : [area("Sell", allowedOfficeScreens(consoleScopes(state)), sellPath)]),
    area("Cluster", clusterScreens.filter(isOffered)),
    ...(isForLearning ? [area("Learn", learning.filter(isOffered))] : []),
  ];
  const status = (
    <>
      {kinds.length > 0 && <span class="market extra">access: {kinds.join(" or ")}</span>}
      {isCourse && <span class="market extra">published protocol: unsafe</span>}
      <span class={`summary ${tone}`} role="status">
        {explainedAt === undefined ? summary : <a href={hrefWithToken(explainedAt)}>{summary}</a>}
      </span>
    </>
  );
  return (
    <PageLayout market={state.cluster?.market ?? ""} areas={areas} status={status}>
      {state.ended && connection === "lost" && (
        <p class="hint">
          This console has stopped too. For Replay, run{" "}
          <code>{state.command.replace("SUBCOMMAND", "console")}</code>, and open the address that it prints.
        </p>
      )}
      {place === undefined ? (
        screen && (
          <>
            <h1>{screen.title}</h1>
            <screen.Page state={state} actions={actions} detail={detail} />
          </>
        )
      ) : (
        <ConsoleSellArea {...props} place={place} onWaiting={setWaiting} />
      )}
    </PageLayout>
  );
}
