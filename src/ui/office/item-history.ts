/** Reads an item's most recent changes from the change feed (`GET /changes`). */
import { formatInteger } from "../shared/format.ts";
import { type Api, type SendRequest, withQuery } from "./office.ts";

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
  readonly book?: Readonly<{
    movements?: readonly Pick<
      Api["Purchase"]["movements"][number],
      "amountMinor" | "state" | "reference" | "takesBack"
    >[];
    states?: readonly Readonly<{ state: string }>[];
    stop?: string;
    resumed?: boolean;
  }>;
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

/** Returns the item's most recent changes, newest first. `isAll` is true if no older changes exist. */
export async function readLatestItemChanges(
  request: SendRequest,
  name: string,
  prices: "include" | "only",
): Promise<{ readonly changes: readonly FeedChange[]; readonly isAll: boolean }> {
  const changes: FeedChange[] = [];
  for (let before = Number.MAX_SAFE_INTEGER; before > 0 && changes.length <= shownChangesMax;) {
    const limit = shownChangesMax + 1 - changes.length;
    const { data, next } = await request<readonly FeedChange[]>(
      "GET",
      withQuery("changes", { name, prices, before, limit }),
    );
    changes.push(...data);
    before = Number(next);
  }
  return { changes: changes.slice(0, shownChangesMax), isAll: changes.length <= shownChangesMax };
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
