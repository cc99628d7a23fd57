/**
 * Recognises the columns of an imported file with which other shop systems restrict selling, such as `active` or
 * `Status`. A restriction is either applied (`Status` = `draft` retires the item) or reported in a warning. These
 * columns can only add a restriction, so importing an old file cannot put a retired item back on sale.
 */

import { saysNoPattern, saysYesPattern } from "../../cells/yes-no.ts";
import { finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import { headingKey } from "./heading-meaning.ts";
import type { FieldTexts } from "./item-fields.ts";
import { columnRemedy, type UserColumnMapping } from "./user-column-mapping.ts";

interface RestrictionRule {
  /** Matches the heading in lower case, without spaces. */
  readonly heading: RegExp;
  /** Matches the cell values that leave the item on sale as usual. */
  readonly unrestricted: RegExp;
  /**
   * How the restriction is applied: a cell that matches the pattern `cell` sets the item field `column` to `value`.
   * If `read` is absent, or the cell does not match, a restricting cell only causes a warning.
   */
  readonly read?: {
    readonly cell: RegExp;
    readonly column: "retired" | "maxPerOrder";
    readonly value: string;
  };
}

const headingPattern = (names: string): RegExp =>
  new RegExp(`^(?:product|variant|item)?(?:is)?(?:${names})$`);
const extendPattern = (pattern: RegExp, words: string): RegExp =>
  new RegExp(`${pattern.source}|^(?:${words})$`, "i");
const retireOnMatch = (cell: RegExp): NonNullable<RestrictionRule["read"]> => ({
  cell,
  column: "retired",
  value: "yes",
});
const onSalePattern = extendPattern(
  saysYesPattern,
  "active|enabled|publish(?:ed)?|public|visible|live|available|in[ _]?stock|both|catalog, search",
);
const offSaleWords =
  "draft|inactive|disabled|archived|discontinued|unpublished|private|proposed|rejected|deleted";

/** The first rule that matches a heading applies. */
const restrictionRules: readonly RestrictionRule[] = [
  {
    heading: headingPattern(
      "active|enabled|visible|published(?:ononlinestore)?|(?:available)?forsale|sellable|allowpurchases|aktiv|sichtbar|veröffentlicht|actif|publié|activo|publicado|attivo|pubblicato",
    ),
    unrestricted: onSalePattern,
    read: retireOnMatch(extendPattern(saysNoPattern, offSaleWords)),
  },
  {
    heading: headingPattern(`${offSaleWords}|notforsale|inaktiv|gesperrt`),
    unrestricted: saysNoPattern,
    read: retireOnMatch(saysYesPattern),
  },
  {
    heading: headingPattern("(?:post)?status|statut"),
    unrestricted: onSalePattern,
    read: retireOnMatch(new RegExp(`^(?:${offSaleWords})$`, "i")),
  },
  {
    heading: headingPattern(
      "soldindividually|nureinzelnverkaufen|vendreindividuellement|vendutosingolarmente|vendidoindividualmente",
    ),
    unrestricted: saysNoPattern,
    read: { cell: saysYesPattern, column: "maxPerOrder", value: "1" },
  },
  {
    heading:
      /visibili[td]|sichtbarkeit|availab(?:lefor|ility)|^(?:is)?(?:available|instock|enstock|eninventario|existencias|vorrätig|stockstatus|online|activeonline)$/,
    unrestricted: extendPattern(onSalePattern, "[1-9][\\d.,]*"),
  },
  {
    heading: /^min.*(?:order|purchase|cart|sale)|^minimalquantity|^moq$|mindestbestell|^qtyincrements/,
    unrestricted: extendPattern(saysNoPattern, "1(?:[.,]0+)?"),
  },
  {
    heading:
      /^max.*(?:order|purchase|cart|sale|customer|qty|quantity)|^limit|(?:order|purchase)limit|restrict|membersonly|minimumage|^(?:is)?hidden$|^preorder(?:enabled)?$|(?:release|launch|available)date|dateavailable/,
    unrestricted: saysNoPattern,
  },
];

/** A column of the file that matches a rule. */
export interface RestrictionColumn extends Pick<RestrictionRule, "unrestricted" | "read"> {
  readonly columnIndex: number;
  readonly heading: string;
}

/**
 * Finds the columns that restrict selling. `usedIndexes` are the columns that are already read for another purpose. If
 * the user has chosen or disabled the column for a field in `userMapping`, no rule may set that field. A restriction
 * that would set the field then only causes a warning.
 */
export function findRestrictions(
  headings: readonly string[],
  usedIndexes: readonly number[],
  userMapping: UserColumnMapping,
): readonly RestrictionColumn[] {
  return headings.flatMap((heading, columnIndex) => {
    if (usedIndexes.includes(columnIndex)) return [];
    const key = headingKey(heading);
    const rule = restrictionRules.find((one) => one.heading.test(key));
    if (rule === undefined) return [];
    const { unrestricted, read } = rule;
    const column = { columnIndex, heading: heading.slice(0, 100), unrestricted };
    return read && !userMapping.has(read.column) ? { ...column, read } : column;
  });
}

/**
 * Reads a record's restriction columns, and returns the values that they set (`retired`, `maxPerOrder`), which override
 * the record's own cells.
 */
export function applyRestrictions(
  record: readonly string[],
  restrictions: readonly RestrictionColumn[],
  warn: AddRowWarning,
): FieldTexts {
  const cells: FieldTexts = {};
  for (const { columnIndex, heading, unrestricted, read } of restrictions) {
    const cell = record[columnIndex] ?? "";
    if (cell === "" || unrestricted.test(cell)) continue;
    if (read?.cell.test(cell)) {
      cells[read.column] = read.value;
      warn(
        finding.restriction`The item is ${read.column === "retired" ? "retired" : "limited to one per order"} because of ${{ heading }}. To prevent that, use ${columnRemedy(read.column, "")}.`,
      );
    } else
      warn(
        finding.restriction`${{ heading }} may restrict selling, but is not applied. Check the item's terms of sale after the import.`,
      );
  }
  return cells;
}
