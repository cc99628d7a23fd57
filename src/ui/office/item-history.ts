/** Reads an item's most recent changes from the change feed (`GET /changes`). */
import { formatInteger } from "../shared/format.ts";
import { type Api, RequestRefusedError, type SendRequest, withQuery } from "./office.ts";

export interface FeedChange {
  readonly id: string;
  readonly position: number;
  readonly at: string;
  readonly kind: string;
  readonly stock: readonly Api["StockMovement"][];
  readonly by?: Api["Actor"];
  readonly note?: string;
  readonly order?: Api["Order"];
  readonly hold?: Api["Hold"];
  readonly returned?: Omit<Api["OrderReturn"], "at"> & Pick<Api["Order"], "number" | "paidElsewhereMinor">;
  readonly fulfillment?: { readonly number: number };
  readonly refund?: Omit<Api["OrderRefund"], "at">;
  readonly reversal?: Pick<Api["OrderRefund"], "refundId" | "correctedBy">;
  readonly payment?: Pick<NonNullable<Api["Purchase"]["payments"]>[number], "paid"> & {
    readonly amountMinor?: number;
  };
  readonly moved?: Readonly<{ amountMinor: number; correction?: boolean; formerMethod?: string }>;
  readonly movement?: Readonly<{ method: "cash" | "bank" | "chargeback"; reference?: string }>;
  readonly item?: Api["Item"];
  readonly formerPriceMinor?: number;
  readonly counted?: boolean;
  readonly transfer?: Api["Transfer"];
  /**
   * Set if `kind` is `change-carried`: the change as it was first made, before a restore copied it into the new
   * history.
   */
  readonly original?: Pick<FeedChange, "kind" | "order" | "returned" | "fulfillment" | "refund">;
}

export const withOriginalChangeFields = (change: FeedChange): FeedChange => ({
  ...change,
  ...change.original,
});

const shownChangesMax = 50;
/**
 * Limits for searching the change feed backwards, one range of log positions at a time:
 * - `positions`: the size of the first range.
 * - `growth`: the factor by which a range grows or shrinks.
 * - `pages`: the maximum number of pages per range. A range that needs more is shrunk.
 * - `requests`: the number of requests after which the search stops.
 */
const feedSearchLimits = { positions: 2_000, growth: 4, pages: 4, requests: 60 } as const;

/**
 * Returns the item's most recent changes up to log position `end`, newest first. The change feed can only be read
 * forwards, so this reads successively older ranges of positions. `isAll` is true if no older changes exist.
 */
export async function readLatestItemChanges(
  request: SendRequest,
  name: string,
  end: number,
  prices: "include" | "only" = "include",
): Promise<{ readonly changes: readonly FeedChange[]; readonly isAll: boolean }> {
  let requests = 0;
  /**
   * Reads the item's changes between the log positions `start` and `high`. Returns `undefined` if that takes too many
   * pages. The result's `from` is where reading really began: it is below `start` if a restore has skipped that
   * position.
   */
  const readWindow = async (start: number, high: number) => {
    const found: FeedChange[] = [];
    let [from, after, pages] = [start, start, 0];
    for (; after < high; requests++) {
      if (pages++ === feedSearchLimits.pages) return undefined;
      try {
        const { data, next } = await request<readonly FeedChange[]>(
          "GET",
          withQuery("changes", { name, prices, after, limit: 1_000 }),
        );
        found.push(...data.filter(({ position }) => position <= high));
        after = Number(next) > after ? Number(next) : high;
      } catch (error) {
        if (!(error instanceof RequestRefusedError) || error.details.next === undefined) throw error;
        from = after = Number(error.details.next);
      }
    }
    return { found, from, isQuick: pages === 1 };
  };
  const changes: FeedChange[] = [];
  let [high, width]: [number, number] = [end, feedSearchLimits.positions];
  while (high > 0 && changes.length < shownChangesMax && requests < feedSearchLimits.requests) {
    const start = Math.max(0, high - width);
    const window = await readWindow(start, high);
    if (window === undefined) width = Math.ceil((high - start) / feedSearchLimits.growth);
    else {
      changes.push(...window.found.reverse());
      high = window.from;
      width =
        high < start ? feedSearchLimits.positions : width * (window.isQuick ? feedSearchLimits.growth : 1);
    }
  }
  return {
    changes: changes.slice(0, shownChangesMax),
    isAll: high === 0 && changes.length <= shownChangesMax,
  };
}

/** Formats the signed number of units by which a change moved one item, summed over all lines and locations. */
export function movedUnitsText(
  { stock }: Pick<FeedChange, "stock">,
  item: number,
  field: "quantity" | "held" | "committed" | "aside",
): string {
  const units = stock.reduce((sum, each) => sum + (each.id === item ? (each[field] ?? 0) : 0), 0);
  return units === 0 ? "" : `${units > 0 ? "+" : ""}${formatInteger(units)}`;
}
