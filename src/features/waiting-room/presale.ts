/**
 * In a presale, the shop's server issues admissions that let customers skip the queue. Their places in the regular
 * queue do not change.
 */
import { type CodecValue, integer, optional, record, varint } from "../../lib/codec.ts";
import { equalHash } from "../../lib/hash128.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import { type Market, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { refusal, reply } from "../../market/state/reply.ts";
import { putRow } from "../../market/state/transaction.ts";
import { type TableIndex, table } from "../../market/tables/table.ts";
import { commandPosition } from "../../market/values/field-codecs.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";
import { extraTickPerHold } from "../holds/tables.ts";
import { type Admission, arrivalMax, lotBits } from "../orders/admission.ts";
import { saleChangeRefusals } from "./replies.ts";
import { findSale, isPaused, publicSaleFields, type SaleRow, saleLimits, salesTable } from "./tables.ts";

/**
 * Whether a ticket is a presale admission. A ticket states when its buyer arrived, in seconds after the opening.
 * Presale tickets are marked by the maximum value, `arrivalMax`, which is over a year.
 */
export const isPresaleAdmission = ({ issued }: SaleRow, { arrival }: Pick<Admission, "arrival">): boolean =>
  issued !== undefined && arrival === arrivalMax;

const issuedAdmissionRow = record("an issued admission", {
  sale: commandPosition,
  lot: varint(),
  /** The tick at which the admission expires. */
  expires: varint(),
  /** The position of the order or the hold that has used the admission. */
  position: optional(1, commandPosition),
});
type IssuedAdmissionRow = CodecValue<typeof issuedAdmissionRow>;

class IssuedAdmissionIndex implements TableIndex<IssuedAdmissionRow> {
  /** The unused admissions, keyed by the sale's id. */
  readonly unused = new Map<number, Set<IssuedAdmissionRow>>();

  constructor(rows: readonly IssuedAdmissionRow[]) {
    for (const row of rows) this.replace(undefined, row);
  }

  replace(before: IssuedAdmissionRow | undefined, after: IssuedAdmissionRow | undefined): void {
    const { sale } = (after ?? before) as IssuedAdmissionRow;
    const rows = this.unused.get(sale) ?? new Set<IssuedAdmissionRow>();
    if (before !== undefined) rows.delete(before);
    if (after !== undefined && after.position === undefined) rows.add(after);
    if (rows.size > 0) this.unused.set(sale, rows);
    else this.unused.delete(sale);
  }
}

/** Stores each customer's latest presale admission until the sale ends. */
export const issuedAdmissionsTable = table({
  name: "issued_admissions",
  since: integritySince,
  code: 130,
  row: issuedAdmissionRow,
  key: ["sale", "lot"],
  index: (rows) => new IssuedAdmissionIndex(rows),
  // A restore expires the admission, because it may have been used after the backup.
  restored: (row): IssuedAdmissionRow => ({ ...row, expires: 0 }),
});

/** Counts the sale's presale admissions that are neither used nor expired. */
export function countOpenPresaleAdmissions(market: Market, { id }: SaleRow): number {
  let count = 0;
  for (const { expires } of tableIndexOf(market, issuedAdmissionsTable).unused.get(id) ?? [])
    if (expires > market.ticks) count++;
  return count;
}

const saleNameFields = { sale: publicSaleFields.name };

export const issueAdmission = command({
  kind: "issue-admission",
  code: 132,
  since: integritySince,
  from: "client",
  /** `lot` is the customer's lottery number. `nonce` is the random id of the sale for which it was drawn. */
  body: {
    name: publicSaleFields.name,
    nonce: publicSaleFields.nonce,
    lot: integer(0, 2 ** lotBits - 1, "a lot"),
  },
  loads: loadsNothing,
  affects: affectsNoItems,
  work: unknownLinesWork,
  replies: [
    reply({
      kind: "admission",
      code: 130,
      fields: { expiresIn: varint() },
      remembered: "reply",
      describe: () => "issued",
    }),
  ],
  refusals: [
    ...saleChangeRefusals,
    refusal("no-presale", 133, saleNameFields),
    refusal("sale-paused", 134, saleNameFields),
    refusal("too-many-admissions", 135, {}),
  ],
  changes: [],
  decide(transaction, { name, nonce, lot }) {
    const { market } = transaction;
    const sale = findSale(market, name);
    if (sale === undefined) return { reason: "sale-not-found", sale: name } as const;
    if (sale.state === "ended" || !equalHash(sale.nonce, nonce))
      return { reason: "sale-ended", sale: sale.name } as const;
    if (sale.issued === undefined) return { reason: "no-presale", sale: sale.name } as const;
    if (isPaused(sale)) return { reason: "sale-paused", sale: sale.name } as const;
    const rows = rowsOf(market, issuedAdmissionsTable);
    const last = rows.get(sale.id, lot);
    if (last === undefined && rows.size >= saleLimits.issued)
      return { reason: "too-many-admissions" } as const;
    putRow(transaction, issuedAdmissionsTable, {
      sale: sale.id,
      lot,
      expires: market.ticks + sale.admissionSeconds + extraTickPerHold,
    });
    const isRenewal = last !== undefined && last.position === undefined;
    if (!isRenewal) putRow(transaction, salesTable, { ...sale, issued: sale.issued + 1 });
    return { kind: "admission", expiresIn: sale.admissionSeconds } as const;
  },
  describe: ({ name }) => `issue an admission to sale ${name}`,
});
