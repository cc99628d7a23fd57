/**
 * Shows one order's path through the cluster, and why it was slow. With no order selected, lists the slowest orders.
 */

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { explainOrderDelay, type OrderTrace, slowOrderMs } from "../../model/trace.ts";
import { formatDuration, formatInteger, formatTimeOfDay, plural } from "../../shared/format.ts";
import { formatMoney, type Order, useAsyncData } from "../../shared/market-data.ts";
import { EmptyState, LinkButton, type ScreenProps, Section, Table } from "../../shared/parts.tsx";
import { eventRows } from "./timeline-screen.tsx";

const listedOrdersMax = 30;

function OrderNumberSearch({ actions }: ScreenProps): JSX.Element {
  const [number, setNumber] = useState("");
  return (
    <form
      class="row"
      onSubmit={(event) => {
        event.preventDefault();
        if (number !== "") actions.go(`/orders/${number}`);
      }}
    >
      <label>
        Order number
        <input
          type="number"
          min={0}
          value={number}
          onInput={(event) => setNumber(event.currentTarget.value)}
        />
      </label>
      <button type="submit">Show</button>
    </form>
  );
}

function SlowestOrders(props: ScreenProps): JSX.Element {
  const { state, actions } = props;
  const orders = state.orders.toSorted((a, b) => b.tookMs - a.tookMs).slice(0, listedOrdersMax);
  return (
    <Section title="Orders that clients waited for longest" aside={<OrderNumberSearch {...props} />}>
      {orders.length === 0 ? (
        <EmptyState>
          The console knows only clients of its own: buy something under Two buyers, or let shoppers run.
        </EmptyState>
      ) : (
        <Table label="Orders" columns={["Order", "Waited", "At", "What", "Client"]}>
          {orders.map(({ number, tookMs, sentAt, item, quantity, by }) => (
            <tr key={number}>
              <th scope="row">
                <LinkButton text={formatInteger(number)} click={() => actions.go(`/orders/${number}`)} />
              </th>
              <td class={tookMs > slowOrderMs ? "odd" : ""}>{formatDuration(tookMs)}</td>
              <td>{formatTimeOfDay(sentAt, false)}</td>
              <td>
                {quantity} {item}
              </td>
              <td>{by}</td>
            </tr>
          ))}
        </Table>
      )}
    </Section>
  );
}

interface TraceStep {
  readonly at: number;
  readonly text: string;
}

/** Describes the step in which the leader told the front-ends in `holders` to invalidate their cached items. */
const invalidationStepText = (holders: readonly string[]): string =>
  holders.length === 1
    ? `It told ${holders[0]}, which held a lease, to drop the items from its cache`
    : `It told ${holders.join(" and ")}, which held leases, to drop the items from their caches`;

/** The steps of an order's path through the cluster, in time order. */
function orderTraceSteps(trace: OrderTrace, frontends: readonly string[]): readonly TraceStep[] {
  const { timing, entry, leader, holders, replicas, repeats, cancelled } = trace;
  const via = frontends.length === 1 ? `, to ${frontends[0]}` : "";
  const steps: (TraceStep | undefined)[] = [
    timing && { at: timing.sentAt, text: `${timing.by} sent it${via}` },
    entry && {
      at: entry.at,
      text: `${leader ?? "The leader"} appended it to the log, as entry ${formatInteger(entry.index)} in term ${entry.term}`,
    },
    entry && holders.length > 0 ? { at: entry.at, text: invalidationStepText(holders) } : undefined,
    ...replicas.map(({ process, at }) => ({ at, text: `${process} reported it as on disk and applied` })),
    timing && {
      at: timing.sentAt + timing.tookMs,
      text: `The answer arrived, after ${formatDuration(timing.tookMs)}`,
    },
    cancelled && { at: cancelled.at, text: `It was cancelled, in entry ${formatInteger(cancelled.index)}` },
  ];
  const known = steps.filter((step) => step !== undefined).toSorted((a, b) => a.at - b.at);
  if (repeats > 0)
    known.push({
      at: 0,
      text: `The same request came ${plural(repeats, "more time", "more times")}, and was not carried out again`,
    });
  return known;
}

function OrderTraceView(props: ScreenProps & { readonly number: string }): JSX.Element {
  const { state, actions, number } = props;
  const { data, failure } = useAsyncData(
    number,
    async () => (await actions.ask(`trace/${number}`)) as OrderTrace,
  );
  if (data === undefined)
    return (
      <Section title={`Order ${number}`} aside={<OrderNumberSearch {...props} />}>
        <EmptyState>{failure || "Looking for it …"}</EmptyState>
      </Section>
    );
  const order = data.order as Order;
  const frontends =
    state.cluster?.processes.filter(({ role }) => role === "frontend").map(({ name }) => name) ?? [];
  const lines = order.lines.map(({ quantity, name }) => `${quantity} ${name}`).join(", ");
  return (
    <div class="stack">
      <Section title={`Order ${number}`} aside={<OrderNumberSearch {...props} />}>
        <p>
          {order.type === "sell" ? "Sold to the market" : "Bought"}: {lines}, for{" "}
          {formatMoney(order.total, order.currency)}. It is {order.status}.
        </p>
        <p class="reason">{explainOrderDelay(data)}</p>
        <p>
          <LinkButton
            text="Its customer, lines and history"
            click={() => actions.go(`/sell/orders/${number}`)}
          />
        </p>
      </Section>
      <Section title="Where it went">
        <ol class="steps">
          {orderTraceSteps(data, frontends).map(({ at, text }) => (
            <li key={text}>
              <time>{at === 0 ? "" : formatTimeOfDay(at)}</time>
              <span>{text}</span>
            </li>
          ))}
        </ol>
        {data.unknown !== undefined && <p class="muted">{data.unknown}</p>}
        {data.replicas.length === 0 && (
          <p class="muted">The console has not seen when each replica had it.</p>
        )}
        {data.replicas.length > 0 && (
          <p class="muted">
            Each replica had the order earlier than shown, because replicas report only now and then. An order
            is answered when a majority has it on disk.
          </p>
        )}
      </Section>
      {data.events.length > 0 && (
        <Section title="What else happened then">
          <ol class="events flat">{eventRows(data.events)}</ol>
        </Section>
      )}
    </div>
  );
}

export function OrderScreen({
  detail,
  ...props
}: ScreenProps & { readonly detail?: string | undefined }): JSX.Element {
  return detail === undefined ? <SlowestOrders {...props} /> : <OrderTraceView {...props} number={detail} />;
}
