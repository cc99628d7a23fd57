/** The state that the console's screens display, built up from the updates (frames) received so far. */

import type { ObservedCluster } from "../../health/observed-cluster.ts";
import type { ProcessRow } from "../../protocol/process.ts";
import type {
  FormattedEvent,
  Frame,
  PromiseVerdict,
  Sample,
  ShopperState,
  StaticMarketInfo,
  TimedOrder,
} from "./frames.ts";
import { lastEvents } from "./frames.ts";
import { differenceLastsMs } from "./tier-findings.ts";

export interface ViewState extends StaticMarketInfo {
  /** `undefined` until the server has sent the first cluster status. */
  readonly cluster: ObservedCluster | undefined;
  /** The latest statuses of a published system, oldest first. */
  readonly statuses: readonly { readonly at: number; readonly rows: readonly ProcessRow[] }[];
  /** When `cluster` was current, in Unix milliseconds. */
  readonly at: number;
  /** The most recent events, oldest first. */
  readonly events: readonly FormattedEvent[];
  readonly samples: readonly Sample[];
  readonly promises: readonly PromiseVerdict[];
  readonly shoppers: ShopperState | undefined;
  /** The most recent orders of the console's own clients, newest first. */
  readonly orders: readonly TimedOrder[];
  readonly notice: string | undefined;
  readonly ended: boolean;
}

export const emptyViewState: ViewState = {
  resource: "stocks",
  rights: { control: false, lab: false },
  topics: [],
  command: "bazaar SUBCOMMAND",
  data: "data",
  decimals: 2,
  cluster: undefined,
  statuses: [],
  at: 0,
  events: [],
  samples: [],
  promises: [],
  shoppers: undefined,
  orders: [],
  notice: undefined,
  ended: false,
};

const eventsMax = 2_000;
/** Ten minutes of samples, at one per second. */
const samplesMax = 600;
const ordersMax = 200;
/** Each fault causes a further status, up to five a second. */
const statusesMax = 10;

export function applyFrame(state: ViewState, frame: Frame): ViewState {
  switch (frame.kind) {
    case "market": {
      const { kind: _, market: __, ...market } = frame;
      // The server sends this frame first after every reconnect, and then resends all past events and samples. So start
      // from an empty view.
      return { ...emptyViewState, ...market };
    }
    case "status": {
      const { at, cluster, rights = state.rights } = frame;
      const next = { ...state, cluster, rights, ended: false, at };
      if (cluster.engine !== "course") return next;
      const earlier = state.statuses.findLast((status) => status.at <= at - differenceLastsMs)?.rows;
      const statuses = [...state.statuses, { at, rows: cluster.processes }].slice(-statusesMax);
      return { ...next, cluster: { ...cluster, earlierProcesses: earlier }, statuses };
    }
    case "events":
      return { ...state, events: lastEvents([...state.events, ...frame.events], eventsMax), at: frame.at };
    case "sample":
      return { ...state, samples: [...state.samples, frame.sample].slice(-samplesMax), at: frame.at };
    case "promises":
      return { ...state, promises: frame.promises };
    case "shoppers":
      return { ...state, shoppers: frame.shoppers };
    case "orders":
      return { ...state, orders: [...frame.orders.toReversed(), ...state.orders].slice(0, ordersMax) };
    case "notice":
      return { ...state, notice: frame.message || undefined };
    case "ended":
      return { ...state, ended: true, at: frame.at };
  }
}
