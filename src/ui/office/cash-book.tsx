/** The cash book: the money of some days that bypassed the payment provider, and their settlements by hand. */
import type { ComponentChildren, JSX } from "preact";
import { Section } from "../shared/parts.tsx";
import { formatDateTime, localCsv, periodQueryParams } from "./days.ts";
import { type Api, useApiList, useOffice, withQuery } from "./office.ts";
import { chosenDays, PeriodChooser } from "./period-chooser.tsx";
import {
  actorText,
  type Column,
  DataTable,
  DescriptionList,
  ExportButton,
  Heading,
  orderLink,
  Pager,
  WhenLoaded,
} from "./pieces.tsx";

type Row = Api["CashBookRow"];
type Money = (minor: number) => string;

const rowsPerPage = 1_000;
const refreshMs = 15_000;

const kindLabels: Readonly<Record<Row["kind"], string>> = {
  payment: "Payment",
  installment: "Installment",
  refund: "Refund",
  correction: "Correction",
  settlement: "Settled by hand",
};

const methods = [
  { label: "Cash", field: "cashMinor", alwaysHasTotal: true },
  { label: "Bank", field: "bankMinor", alwaysHasTotal: true },
  { label: "Chargeback", field: "chargebackMinor", alwaysHasTotal: false },
  { label: "No method", field: "unspecifiedMinor", alwaysHasTotal: false },
] as const;

/** A corrected method changes two methods by opposite amounts, so it names both amounts. */
const methodText = (row: Row, money: Money): string =>
  methods
    .flatMap(({ label, field }) => {
      const minor = row[field];
      return minor === undefined ? [] : minor === row.amountMinor ? label : `${label} ${money(minor)}`;
    })
    .join(", ");

const withDetails = (text: ComponentChildren, ...details: (string | undefined)[]): ComponentChildren => [
  text,
  details.map((detail) => detail !== undefined && <small>{detail}</small>),
];

function debtText({ settled, note }: Row, money: Money): ComponentChildren {
  const { owedBy = "unknown", amountMinor = 0, providerRefundsMinor } = settled ?? {};
  const debts = {
    buyer: `The buyer owed ${money(amountMinor)}.`,
    shop: `You owed the buyer ${money(amountMinor)}.`,
    nobody: "Nothing was owed.",
    unknown: "It is not known what was owed.",
  };
  const refunds =
    providerRefundsMinor === undefined
      ? undefined
      : `Refunds of ${money(providerRefundsMinor)} were recorded by then, but not confirmed as made.`;
  return withDetails(debts[owedBy], refunds, note);
}

function CashBookTables(props: { readonly rows: readonly Row[]; readonly isWhole: boolean }): JSX.Element {
  const { rows, isWhole } = props;
  const { money } = useOffice();
  const total = (amountOf: (row: Row) => number | undefined): string =>
    money(rows.reduce((sum, row) => sum + (amountOf(row) ?? 0), 0));
  const totalsByMethod = methods.map(({ label, field, alwaysHasTotal }) => {
    const isShown = alwaysHasTotal || rows.some((row) => field in row);
    return [label, isShown && total((row) => row[field])] as const;
  });
  const table = (label: string, shown: readonly Row[], ...own: readonly Column<Row>[]) => (
    <Section title={label}>
      <DataTable<Row>
        label={label}
        rows={shown}
        empty={isWhole ? "None was entered on these days." : "This page has none."}
        keyOf={({ position }) => position}
        columns={[
          [
            "Entered",
            ({ at, order, customer }) => [
              formatDateTime(at),
              <small class="on-phone">
                {orderLink(order)} {customer}
              </small>,
            ],
          ],
          ["Order", ({ order }) => orderLink(order), "unbroken extra"],
          ["Customer", ({ customer }) => customer ?? "–", "wraps extra"],
          ...own,
          ["By", ({ by }) => actorText(by), "wraps extra"],
        ]}
      />
    </Section>
  );
  const settlements = rows.filter(({ kind }) => kind === "settlement");
  return (
    <>
      {!isWhole && (
        <p class="odd">These totals cover only this page. The export has all rows of these days.</p>
      )}
      <div class="card">
        <DescriptionList
          kind="figures"
          pairs={[
            ...totalsByMethod,
            ["In", total(({ amountMinor = 0 }) => Math.max(0, amountMinor))],
            ["Out", total(({ amountMinor = 0 }) => Math.max(0, -amountMinor))],
            ["Net", total(({ amountMinor }) => amountMinor)],
          ]}
        />
      </div>
      {table(
        "Payments and refunds",
        rows.filter(({ kind }) => kind !== "settlement"),
        [
          "What",
          ({ kind, reference, note }) =>
            withDetails(<span class="unbroken">{kindLabels[kind]}</span>, reference, note),
        ],
        ["Method", (row) => methodText(row, money)],
        ["Amount", ({ amountMinor = 0 }) => money(amountMinor), "number"],
      )}
      {settlements.length > 0 &&
        table("Settled by hand, and not in the totals", settlements, ["Debt", (row) => debtText(row, money)])}
    </>
  );
}

export function CashBookScreen(): JSX.Element {
  const { query } = useOffice();
  const { from, to } = chosenDays(query);
  const [path, period] = ["reports/cash-book", periodQueryParams(from, to)];
  const list = useApiList<Row>(
    (next) => withQuery(path, { ...period, limit: rowsPerPage, after: next ?? query.get("after") }),
    rowsPerPage,
    refreshMs,
  );
  return (
    <div class="stack">
      <Heading title="Cash book">
        <ExportButton
          label="Export the cash book"
          file={`cash-book-${from}-${to}.csv`}
          path={withQuery(path, { ...localCsv, ...period })}
        />
      </Heading>
      <PeriodChooser path="/cash">
        <WhenLoaded loaded={list}>
          {({ rows, next }) => (
            <>
              <CashBookTables rows={rows} isWhole={next === undefined && !query.has("after")} />
              <Pager path="/cash" cursor="after" next={next} />
            </>
          )}
        </WhenLoaded>
      </PeriodChooser>
      <p class="muted">
        The cash book has the money that did not go through your payment provider. Each row has the time at
        which it was entered, because the day on which the money moved is not recorded. An order has no row
        until somebody records such a payment or refund.
      </p>
    </div>
  );
}
