/** The latest changes of an item's stock and price, each with its reason. */

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { plural } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { formatDateTime, localCsv } from "./days.ts";
import {
  type FeedChange,
  movedUnitsText,
  readLatestItemChanges,
  withOriginalChangeFields,
} from "./item-history.ts";
import { type Api, useOffice, useReloadedOnChange, withQuery } from "./office.ts";
import { actorText, DataTable, ExportButton, orderLink, WhenLoaded } from "./pieces.tsx";

const movementLabelsByKind: Readonly<Record<string, string>> = {
  "order-placed": "Ordered",
  "order-cancelled": "Cancelled",
  "units-returned": "Returned",
  "units-rebooked": "Rebooked to match the shelves",
  "units-written-off": "Written off",
  "item-added": "Added",
  "order-fulfilled": "Fulfilled",
  "fulfillment-cancelled": "Fulfillment cancelled",
  "item-restocked": "Refilled by the market",
  "hold-made": "Held",
  "hold-changed": "Hold changed",
  "hold-extended": "Hold extended",
  "hold-retaken": "Held again for a late payment",
  "hold-offered": "Offered to the waiting list",
};

function itemEditLabel({ counted, stock }: FeedChange): string {
  if (counted) return "Counted";
  return stock.some(({ quantity, aside }) => quantity || aside) ? "Stock adjusted" : "Price changed";
}

function renderMovementReason(
  change: FeedChange,
  id: number,
  money: (minor: number) => string,
): ComponentChildren {
  const { item, formerPriceMinor } = change;
  const { kind, order, hold, returned, fulfillment, transfer, note } = withOriginalChangeFields(change);
  const number = (order ?? returned ?? fulfillment)?.number;
  const name = kind === "item-changed" ? itemEditLabel(change) : (movementLabelsByKind[kind] ?? kind);
  const units = transfer?.lines.reduce((sum, line) => sum + (line.id === id ? line.quantity : 0), 0) ?? 0;
  const moved = transfer && `Moved ${plural(units, "unit")} from ${transfer.from} to ${transfer.to}`;
  return (
    <>
      {moved ?? (kind === "hold-ended" ? `Hold ${hold?.status}` : name)} {orderLink(number)}
      {item && formerPriceMinor !== undefined && (
        <small>
          {money(formerPriceMinor)} → {money(item.priceMinor)}
        </small>
      )}
      {note && <small>{note}</small>}
    </>
  );
}

export function StockMovements({
  item: { id, name, committed },
}: {
  readonly item: Api["Item"];
}): JSX.Element {
  const { request, money } = useOffice();
  // A wrong price can bring so many orders that its change is no longer among the latest.
  const [onlyPrices, setOnlyPrices] = useState(false);
  const prices = onlyPrices ? "only" : "include";
  const changes = useReloadedOnChange(`${prices} ${name}`, () =>
    readLatestItemChanges(request, name, prices),
  );
  const moved = (field: Parameters<typeof movedUnitsText>[2]) => (change: FeedChange) =>
    movedUnitsText(change, id, field);
  const aside = (
    <div class="row">
      <button type="button" onClick={() => setOnlyPrices(!onlyPrices)}>
        {onlyPrices ? "Show stock too" : "Show only prices"}
      </button>
      <ExportButton
        label="Export all stock movements"
        file="movements.csv"
        path={withQuery("changes", localCsv)}
      />
    </div>
  );
  return (
    <Section title="Latest changes" aside={aside}>
      <WhenLoaded loaded={changes}>
        {({ changes: rows, isAll }) => (
          <>
            <DataTable<FeedChange>
              label="Changes, newest first"
              rows={rows}
              empty="No change is recorded."
              columns={[
                ["Activity", (change) => renderMovementReason(change, id, money)],
                ["Date", ({ at }) => formatDateTime(at)],
                ["By", ({ by }) => actorText(by), onlyPrices ? "wraps" : "wraps extra"],
                ["Available", moved("quantity"), "number"],
                rows.some(moved("aside")) && ["Not for sale", moved("aside"), "number"],
                ["Held", moved("held"), "number extra"],
                committed !== undefined && ["Committed", moved("committed"), "number extra"],
              ]}
            />
            {!isAll && (
              <p class="muted">
                {onlyPrices
                  ? "Older prices are in the feed of changes."
                  : "Older movements are in the export."}
              </p>
            )}
          </>
        )}
      </WhenLoaded>
    </Section>
  );
}
