/** The page of one order: its lines, its history, and actions such as return, exchange, refund and cancel. */

import type { JSX } from "preact";
import { sum } from "../../market/money/allocation/line-shares.ts";
import { formatInteger } from "../shared/format.ts";
import { ActionButton, Section } from "../shared/parts.tsx";
import { saveFile } from "../shared/save-file.ts";
import { splitAddress } from "./address.ts";
import { formatDateTime } from "./days.ts";
import { EraseCustomer } from "./erase-customer.tsx";
import { ExchangeDialog } from "./exchange.tsx";
import { type FeedChange, withOriginalChangeFields } from "./item-history.ts";
import type { PurchaseProps } from "./money-dialog.tsx";
import { MoneyList } from "./money-list.tsx";
import { methodLabels } from "./money-words.ts";
import { type Api, type Office, type Order, useApiGet, useOffice, useReloadedOnChange } from "./office.ts";
import { fulfillmentBadge, orderStatusLabel } from "./order-list.tsx";
import { AddressDialog, OrderNotes } from "./order-notes.tsx";
import {
  actorText,
  Badge,
  customerLink,
  DataTable,
  DescriptionList,
  Heading,
  itemLink,
  orderLink,
  Receipt,
  WhenLoaded,
} from "./pieces.tsx";
import { adjustmentText, orderReceipt } from "./receipt.ts";
import { netPayment, returnedUnitsOfLine } from "./refund-preview.ts";
import { RefundDialog, RefundList } from "./refunds.tsx";
import { CancelDialog, ReturnUnitsDialog } from "./returns.tsx";
import { Fulfillments, unitsText } from "./shipping.tsx";
import { ShownOrder, useShownOrder } from "./shown-order.tsx";
import { stockSourcesText } from "./stock-sources.ts";
import { UnsettledMoney } from "./unsettled.tsx";

const refreshMs = 5_000;

/** The refund of one event in the order's history. */
function renderRefund(order: Order, change: FeedChange, money: Office["money"]): JSX.Element | false {
  const { kind, returned, refund } = withOriginalChangeFields(change);
  // The feed has no amount for returns from before 0.4, which refunded the price of their units.
  const prices = (returned?.lines ?? []).map(
    ({ line, quantity }) => quantity * (order.lines[line]?.priceMinor ?? 0),
  );
  const ofReturn =
    returned &&
    returned.exchangedFor === undefined &&
    (returned.paidElsewhereMinor ?? returned.refundMinor ?? sum(prices));
  const minor = kind === "order-cancelled" ? order.refundMinor : (refund?.refundMinor ?? ofReturn);
  const isElsewhere =
    kind === "order-cancelled"
      ? order.refundPaidElsewhere
      : (refund?.reference ?? returned?.paidElsewhereMinor);
  const how =
    refund?.reference && refund.reference !== "(paid elsewhere)" ? `as ${refund.reference}` : "elsewhere";
  const paid = isElsewhere ? `, already paid ${how}` : "";
  const restored = change.original ? ", recorded before the restore" : "";
  return !!minor && order.type === "buy" && <small>{`Refund of ${money(minor)}${paid}${restored}`}</small>;
}

function OrderLines({ order }: { readonly order: Order }): JSX.Element {
  const { money, request } = useOffice();
  const isPicked = order.lines.some(({ unfulfilled }) => unfulfilled);
  const { data: pickList = [] } = useReloadedOnChange(`${order.number} ${order.revision}`, async () =>
    isPicked ? (await request<Api["PackingOrder"]>("GET", `to-ship/${order.number}`)).data.parts : [],
  );
  const rows = order.lines.map((each, i) => {
    const own = order.adjustments?.filter(({ line }) => line === i) ?? [];
    const amounts = own.map((it) => `${adjustmentText(it)} ${money(it.amountMinor)}`);
    return {
      ...each,
      notes: [stockSourcesText(order, i, pickList), ...amounts],
      returned: returnedUnitsOfLine(order, i),
    };
  });
  return (
    <Section title="Items">
      <DataTable
        label="Lines"
        rows={rows}
        empty=""
        columns={[
          ["Item", (line) => [itemLink(line), line.notes.map((text) => <small>{text}</small>)]],
          ["Price", ({ priceMinor }) => money(priceMinor), "number extra"],
          ["Units", ({ quantity }) => formatInteger(quantity), "number"],
          order.returns !== undefined && ["Returned", ({ returned }) => formatInteger(returned), "number"],
          ["Amount", ({ quantity, priceMinor }) => money(quantity * priceMinor), "number"],
        ]}
      />
    </Section>
  );
}

function OrderActions({ order }: { readonly order: Order }): JSX.Element {
  const { request, may } = useOffice();
  const { number } = order;
  const isOpen = may("checkout") && order.status === "filled" && orderStatusLabel(order) !== "returned";
  // Bazaar does not know whether items that require no shipping have been sent.
  const hasUnsentParcel = order.fulfillment
    ? order.fulfillment !== "fulfilled"
    : splitAddress(order.metadata).address !== "";
  const save = async (): Promise<void> => {
    const { data: history } = await request("GET", `orders/${number}/history`);
    saveFile(`order-${number}.json`, new Blob([JSON.stringify({ order, history }, undefined, 2)]));
  };
  return (
    <Heading title={`Order #${number}`}>
      {isOpen && order.type === "buy" && <ReturnUnitsDialog order={order} />}
      {isOpen && order.type === "buy" && <ExchangeDialog order={order} />}
      {may("checkout") && order.type === "buy" && netPayment(order) > 0 && <RefundDialog order={order} />}
      {isOpen && !order.lines.some(({ fulfilled }) => fulfilled) && <CancelDialog order={order} />}
      {isOpen && hasUnsentParcel && <AddressDialog order={order} />}
      <ActionButton label="Export as JSON" run={save} />
      {may("admin") && <EraseCustomer order={order} />}
    </Heading>
  );
}

const historyLabelsByKind: Readonly<Record<string, string>> = {
  "order-cancelled": "Cancelled",
  "units-written-off": "Its units were written off",
  "order-fulfilled": "Fulfilled",
  "fulfillment-cancelled": "Fulfillment cancelled",
  "tracking-changed": "Tracking changed",
  "order-refunded": "Refund without a return",
  "refund-reversed": "Refund reversed",
  "order-changed": "Notes changed",
  "payment-changed": "Payment recorded",
  "payout-recorded": "Refunds at the provider confirmed as made",
  "purchase-settled": "Settled by hand",
};

const statementLabels = {
  provider: `paid ${methodLabels.provider}`,
  elsewhere: "paid outside the provider",
  unpaid: "not paid",
  unstated: "not stated",
};

/** What an event has recorded about money, apart from a refund. */
function renderMoney(change: FeedChange, money: Office["money"]): JSX.Element[] {
  const { payment, moved, movement, book } = withOriginalChangeFields(change);
  const amountMinor = moved?.amountMinor ?? payment?.amountMinor;
  const lines = [
    [
      amountMinor && money(amountMinor),
      movement ? methodLabels[movement.method] : payment && statementLabels[payment.paid],
      movement?.reference,
    ],
    ...(book?.movements ?? []).map((each) => [
      money(each.amountMinor),
      each.takesBack ? "taken back" : each.state !== "done" && each.state,
      each.reference,
    ]),
    ...(book?.states ?? []).map(({ state }) => [
      `A refund is ${state === "failed" ? "reported as failed" : state}`,
    ]),
    [book?.stop && "Refunds are stopped until somebody has looked"],
  ];
  const texts = lines.map((parts) => parts.filter(Boolean).join(", "));
  return texts.filter(Boolean).map((text) => <small>{text}</small>);
}

function historyEventText(order: Order, change: FeedChange): string {
  const { kind, returned, refund, reversal, moved, book, order: placed } = withOriginalChangeFields(change);
  if (moved?.correction || moved?.formerMethod)
    return moved.correction ? "Entry taken back" : "Method corrected";
  if (moved) return moved.amountMinor > 0 ? "Money came in" : "Money went out";
  if (book?.movements || book?.states) return "Money at the provider";
  if (book) return book.resumed ? "Looked at, and released" : "Stopped";
  if (reversal?.correctedBy) return `Refund ${reversal.refundId} withdrawn`;
  if (refund?.corrects) return `Refund ${refund.corrects} corrected`;
  if (refund?.freedBy) return "More refunded for returned or cancelled units";
  if (kind === "order-placed") return placed?.hold === undefined ? "Placed" : "Placed, from a hold";
  if (returned === undefined) return historyLabelsByKind[kind] ?? kind;
  return `${returned.exchangedFor === undefined ? "Returned" : "Exchanged"} ${unitsText(order, returned.lines)}${returned.restocked ? "" : ", written off"}`;
}

export function OrderPage({ id }: { readonly id: string }): JSX.Element {
  const { money, trace, request } = useOffice();
  // The order is read first, so that an action is refused if the purchase's figures belong to a later revision.
  const load = async (): Promise<PurchaseProps> => {
    const { data: order } = await request<Order>("GET", `orders/${id}`);
    const { data: purchase } = await request<Api["Purchase"]>("GET", `orders/${id}/purchase`);
    return { order, purchase };
  };
  const loaded = useShownOrder(id, load, refreshMs);
  const history = useApiGet<readonly FeedChange[]>(`orders/${id}/history`, refreshMs);
  return (
    <div class="stack">
      {loaded.data === undefined ? (
        <Heading title={`Order #${id}`} />
      ) : (
        <ShownOrder isReloading={loaded.isReloading} order={loaded.data.order}>
          <OrderActions order={loaded.data.order} />
        </ShownOrder>
      )}
      <WhenLoaded loaded={loaded}>
        {({ order, purchase }) => (
          <ShownOrder isReloading={loaded.isReloading} order={order}>
            {order.type === "buy" && <UnsettledMoney order={order} purchase={purchase} />}
            <div class="card">
              <DescriptionList
                kind="figures"
                pairs={[
                  ["Total", money(order.grandTotalMinor ?? order.totalMinor)],
                  ["Total after refunds", Boolean(order.refundedMinor) && money(netPayment(order))],
                  ["Status", <Badge status={orderStatusLabel(order)} />],
                  ["Fulfillment", fulfillmentBadge(order)],
                ]}
              />
              <DescriptionList
                kind="facts"
                pairs={[
                  ["Customer", customerLink(order.customer)],
                  ["Address", splitAddress(order.metadata).address],
                  ["Reference", order.reference],
                  ["Hold reference", order.holdReference],
                  ["Exchanged from", orderLink(order.exchange?.of)],
                  ...(order.returns ?? []).map(
                    (each) => ["Exchanged for", orderLink(each.exchangedFor)] as const,
                  ),
                  ["Placed", formatDateTime(order.at)],
                  ["Cluster", trace && <a href={trace(order.number)}>Its way through the cluster</a>],
                ]}
              />
            </div>
            <div class="columns">
              <OrderLines order={order} />
              <Section title="Price">
                <Receipt rows={orderReceipt(order)} />
              </Section>
            </div>
            {order.type === "buy" && <MoneyList order={order} purchase={purchase} />}
            <RefundList order={order} />
            {(order.fulfillment ?? order.fulfillments) && <Fulfillments order={order} />}
            <OrderNotes order={order} />
            <Section title="History">
              <WhenLoaded loaded={history}>
                {(rows) => (
                  <DataTable<FeedChange>
                    label="History"
                    rows={rows}
                    empty="Nothing is recorded."
                    columns={[
                      [
                        "Activity",
                        (change) => [
                          historyEventText(order, change),
                          renderRefund(order, change, money),
                          renderMoney(change, money),
                        ],
                      ],
                      ["Date", ({ at }) => formatDateTime(at)],
                      ["By", ({ by }) => actorText(by)],
                      rows.some(({ note }) => note) && ["Note", ({ note }) => note],
                    ]}
                  />
                )}
              </WhenLoaded>
            </Section>
          </ShownOrder>
        )}
      </WhenLoaded>
    </div>
  );
}
