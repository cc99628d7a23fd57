/** The latest changes of an item's stock, each with its reason. */
import { type ComponentChildren, h, type JSX } from "preact";
import { formatInteger } from "../shared/format.ts";
import { Section } from "../shared/parts.ts";
import { when } from "./days.ts";
import { type Api, Refused, type Request, useCurrent, useOffice, withQuery } from "./office.ts";
import { actorText, ExportButton, Link, List, shown } from "./pieces.ts";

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
  readonly returned?: Pick<Api["OrderReturn"], "lines" | "restocked"> & { readonly number: number };
  readonly transfer?: Api["Transfer"];
}

const shownMax = 50;
/** The first window has so many positions. One that needs more pages than `pages` is too wide. */
const search = { positions: 2_000, growth: 4, pages: 4, requests: 60 } as const;

/**
 * The item's changes up to the position `end`, newest first. The feed reads only forwards, so this goes back window by
 * window. `isAll`: there are no older ones.
 */
export async function latestChanges(
  request: Request,
  name: string,
  end: number,
): Promise<{ readonly changes: readonly FeedChange[]; readonly isAll: boolean }> {
  let requests = 0;
  /** `undefined`: too wide. `from` is lower than asked if a restore has skipped that position. */
  const readWindow = async (start: number, high: number) => {
    const found: FeedChange[] = [];
    let [from, after, pages] = [start, start, 0];
    for (; after < high; requests++) {
      if (pages++ === search.pages) return undefined;
      try {
        const { data, next } = await request<readonly FeedChange[]>(
          "GET",
          withQuery("changes", { name, after, limit: 1_000 }),
        );
        found.push(...data.filter(({ position }) => position <= high));
        after = Number(next) > after ? Number(next) : high;
      } catch (error) {
        if (!(error instanceof Refused) || error.facts.next === undefined) throw error;
        from = after = Number(error.facts.next);
      }
    }
    return { found, from, isQuick: pages === 1 };
  };
  const changes: FeedChange[] = [];
  let [high, width]: [number, number] = [end, search.positions];
  while (high > 0 && changes.length < shownMax && requests < search.requests) {
    const start = Math.max(0, high - width);
    const window = await readWindow(start, high);
    if (window === undefined) width = Math.ceil((high - start) / search.growth);
    else {
      changes.push(...window.found.reverse());
      high = window.from;
      width = high < start ? search.positions : width * (window.isQuick ? search.growth : 1);
    }
  }
  return { changes: changes.slice(0, shownMax), isAll: high === 0 && changes.length <= shownMax };
}

const reasons: Readonly<Record<string, string>> = {
  "order-placed": "Ordered",
  "order-cancelled": "Cancelled",
  "units-returned": "Returned",
  "item-added": "Added",
  "item-changed": "Stock or details changed",
  "item-restocked": "Refilled by the market",
  "hold-made": "Held",
  "hold-changed": "Hold changed",
  "hold-extended": "Hold extended",
  "hold-retaken": "Held again for a late payment",
  "hold-offered": "Offered to the waiting list",
};

function reasonOf({ kind, order, hold, returned, transfer, note }: FeedChange): ComponentChildren {
  const number = (order ?? returned)?.number;
  const moved = transfer && `Moved from ${transfer.from} to ${transfer.to}`;
  return [
    moved ?? (kind === "hold-ended" ? `Hold ${hold?.status}` : (reasons[kind] ?? kind)),
    number !== undefined && [" ", h(Link, { to: `/orders/${number}` }, `#${number}`)],
    note && h("small", null, note),
  ];
}

/** A change may move an item in several lines, and at several locations. */
export function movedUnits(
  { stock }: Pick<FeedChange, "stock">,
  item: number,
  field: "quantity" | "held",
): string {
  const units = stock.reduce((sum, each) => sum + (each.id === item ? (each[field] ?? 0) : 0), 0);
  return units === 0 ? "" : `${units > 0 ? "+" : ""}${formatInteger(units)}`;
}

export function Movements({ item: { id, name } }: { readonly item: Api["Item"] }): JSX.Element {
  const { request } = useOffice();
  const changes = useCurrent(name, async () =>
    latestChanges(request, name, (await request("GET", `items/${id}`)).position),
  );
  const aside = h(ExportButton, {
    label: "Export those of all items",
    file: "movements.csv",
    path: "changes?format=csv",
  });
  return h(
    Section,
    { title: "Latest movements", aside },
    shown(changes, ({ changes: rows, isAll }) => [
      h(List<FeedChange>, {
        label: "Movements, newest first",
        rows,
        empty: isAll ? "Nothing has moved since the market was created." : "Nothing has moved lately.",
        columns: [
          ["What", reasonOf],
          ["When", ({ at }) => when(at)],
          ["Who", ({ by }) => actorText(by), "wraps extra"],
          ["Available", (change) => movedUnits(change, id, "quantity"), "number"],
          ["Held", (change) => movedUnits(change, id, "held"), "number extra"],
        ],
      }),
      !isAll && h("p", { class: "muted" }, "Older movements are in the export."),
    ]),
  );
}
