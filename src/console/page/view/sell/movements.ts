/** The latest changes of an item's stock, each with its reason. */
import { type ComponentChildren, h, type JSX } from "preact";
import { whole } from "../format.ts";
import { Section } from "../parts.ts";
import { when } from "./days.ts";
import { type Api, Refused, type Request, useCurrent, useOffice, withQuery } from "./office.ts";
import { actorText, ExportButton, Link, List, shown } from "./pieces.ts";

export interface Change {
  readonly id: string;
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

const shownCount = { least: 25, most: 100 } as const;

/** Newest first. The feed reads only forwards, so this bisects for a position after which the item has few changes. */
export async function latestChanges(request: Request, name: string): Promise<readonly Change[]> {
  let end = 0;
  const readAfter = async (start: number): Promise<readonly Change[]> => {
    const found: Change[] = [];
    for (let after: string | number | undefined = start; found.length <= shownCount.most; ) {
      try {
        const path = withQuery("changes", { name, after, limit: shownCount.most + 1 });
        const page = await request<readonly Change[]>("GET", path);
        found.push(...page.data);
        end ||= page.position;
        if (Number(page.next) >= page.position || `${page.next}` === `${after}`) break;
        after = page.next;
      } catch (error) {
        // A restore has skipped this position.
        if (!(error instanceof Refused) || error.facts.next === undefined) throw error;
        after = error.facts.next;
      }
    }
    return found;
  };
  let found = await readAfter(0);
  for (let [low, high] = [0, end], isDone = found.length <= shownCount.most; !isDone && high - low > 1; ) {
    const middle = Math.floor((low + high) / 2);
    const later = await readAfter(middle);
    if (later.length >= shownCount.least) [low, found] = [middle, later];
    else high = middle;
    isDone = found.length <= shownCount.most;
  }
  return found.toReversed();
}

const reasons: Readonly<Record<string, string>> = {
  "order-placed": "Ordered",
  "order-cancelled": "Cancelled",
  "units-returned": "Returned",
  "item-added": "Added",
  "item-changed": "Edited or counted",
  "item-restocked": "Refilled by the market",
  "hold-made": "Held",
  "hold-changed": "Hold changed",
  "hold-extended": "Hold extended",
  "hold-retaken": "Held again for a late payment",
  "hold-offered": "Offered to the waiting list",
};

function reasonOf({ kind, order, hold, returned, transfer, note }: Change): ComponentChildren {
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
  { stock }: Pick<Change, "stock">,
  item: number,
  field: "quantity" | "held",
): string {
  const units = stock.reduce((sum, each) => sum + (each.id === item ? (each[field] ?? 0) : 0), 0);
  return units === 0 ? "" : `${units > 0 ? "+" : ""}${whole(units)}`;
}

export function Movements({ item: { id, name } }: { readonly item: Api["Item"] }): JSX.Element {
  const { request } = useOffice();
  const changes = useCurrent(name, () => latestChanges(request, name));
  const aside = h(ExportButton, {
    label: "Export those of all items",
    file: "movements.csv",
    path: "changes?format=csv",
  });
  return h(
    Section,
    { title: "Latest movements", aside },
    shown(changes, (rows) =>
      h(List<Change>, {
        label: "Movements, newest first",
        rows,
        empty: "Nothing has moved since the market was created.",
        columns: [
          ["What", reasonOf],
          ["When", ({ at }) => when(at)],
          ["Who", ({ by }) => actorText(by), "wraps extra"],
          ["Available", (change) => movedUnits(change, id, "quantity"), "number"],
          ["Held", (change) => movedUnits(change, id, "held"), "number extra"],
        ],
      }),
    ),
  );
}
