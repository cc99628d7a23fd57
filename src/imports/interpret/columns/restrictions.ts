/**
 * Recognises the columns of an imported file with which other shop systems restrict selling, such as `active` or
 * `Status`. A restriction is either applied (`Status` = `draft` retires and hides the item) or reported in a warning.
 * These columns lift only one restriction: they publish a *draft*, which is an item that is both retired and hidden.
 */

import { saysNoPattern, saysYesPattern } from "../../cells/yes-no.ts";
import { finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import { headingKey } from "../../map/heading-key.ts";
import type { FieldTexts } from "./item-fields.ts";
import { columnRemedy, type UserColumnMapping } from "./user-column-mapping.ts";

const effects = { retired: "retired", hidden: "hidden", maxPerOrder: "limited to one per order" } as const;
type RestrictedField = keyof typeof effects;

interface RestrictionRule {
  /** Matches the heading in lower case, without spaces. */
  readonly heading: RegExp;
  /** Matches the cell values that leave the item on sale as usual. */
  readonly unrestricted: RegExp;
  /**
   * How the restriction is applied: a cell that matches the pattern `cell` sets the item fields `columns` to `value`.
   * If `read` is absent, or the cell does not match, a restricting cell only causes a warning.
   */
  readonly read?: {
    readonly cell: RegExp;
    readonly columns: readonly [RestrictedField, ...RestrictedField[]];
    readonly value: string;
  };
}

const headingPattern = (names: string): RegExp =>
  new RegExp(`^(?:product|variant|item)?(?:is)?(?:${names})$`);
const extendPattern = (pattern: RegExp, words: string): RegExp =>
  new RegExp(`${pattern.source}|^(?:${words})$`, "i");
const retireOnMatch = (cell: RegExp) => ({ cell, columns: ["retired"], value: "yes" }) as const;
const unpublishOnMatch = (cell: RegExp) => ({ cell, columns: ["retired", "hidden"], value: "yes" }) as const;
const onSalePattern = extendPattern(
  saysYesPattern,
  "active|enabled|publish(?:ed)?|public|visible|live|available|in[ _]?stock|both|catalog, search",
);
const offSaleWords =
  "draft|inactive|disabled|archived|discontinued|unpublished|private|proposed|rejected|deleted";
const offSalePattern = extendPattern(saysNoPattern, offSaleWords);

/** The first rule that matches a heading applies. */
const restrictionRules: readonly RestrictionRule[] = [
  {
    heading: headingPattern(
      "active|enabled|visible|published(?:ononlinestore)?|aktiv|sichtbar|veröffentlicht|actif|publié|activo|publicado|attivo|pubblicato",
    ),
    unrestricted: onSalePattern,
    read: unpublishOnMatch(offSalePattern),
  },
  {
    heading: headingPattern("(?:available)?forsale|sellable|allowpurchases"),
    unrestricted: onSalePattern,
    read: retireOnMatch(offSalePattern),
  },
  {
    heading: headingPattern("discontinued|notforsale|gesperrt"),
    unrestricted: saysNoPattern,
    read: retireOnMatch(saysYesPattern),
  },
  {
    heading: headingPattern(`${offSaleWords}|inaktiv`),
    unrestricted: saysNoPattern,
    read: unpublishOnMatch(saysYesPattern),
  },
  {
    heading: headingPattern("(?:post)?status|statut"),
    unrestricted: onSalePattern,
    read: unpublishOnMatch(new RegExp(`^(?:${offSaleWords}|pending|hidden)$`, "i")),
  },
  {
    heading: headingPattern(
      "soldindividually|nureinzelnverkaufen|vendreindividuellement|vendutosingolarmente|vendidoindividualmente",
    ),
    unrestricted: saysNoPattern,
    read: { cell: saysYesPattern, columns: ["maxPerOrder"], value: "1" },
  },
  {
    // An item that is kept off the web may still be sold at the till. The value `hidden` only keeps it out of lists.
    heading: /visibili[td]|sichtbarkeit/,
    unrestricted: extendPattern(onSalePattern, "[1-9][\\d.,]*"),
    read: { cell: extendPattern(offSalePattern, "unavailable"), columns: ["hidden"], value: "yes" },
  },
  {
    heading:
      /availab(?:lefor|ility)|^(?:is)?(?:available|instock|enstock|eninventario|existencias|vorrätig|stockstatus|online|activeonline)$/,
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
 * the user has chosen or disabled the column for a field in `userMapping`, no rule may set that field. If it is the
 * rule's first field, the restriction only causes a warning.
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
    if (read === undefined || userMapping.has(read.columns[0])) return column;
    const [first, ...others] = read.columns;
    const columns = [first, ...others.filter((field) => !userMapping.has(field))] as const;
    return { ...column, read: { ...read, columns } };
  });
}

/** Tells whether a column that could make the record's item a draft says that it is none. */
export const saysPublished = (
  record: readonly string[],
  restrictions: readonly RestrictionColumn[],
): boolean =>
  restrictions.some(({ columnIndex, unrestricted, read }) => {
    const cell = record[columnIndex] ?? "";
    const canMakeDraft = read?.columns.includes("retired") && read.columns.includes("hidden");
    return canMakeDraft && cell !== "" && unrestricted.test(cell);
  });

/**
 * Reads a record's restriction columns, and returns the values that they set (`retired`, `hidden`, `maxPerOrder`), which
 * override the record's own cells.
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
      for (const column of read.columns) cells[column] = read.value;
      warn(
        finding.restriction`The item is ${read.columns.map((column) => effects[column]).join(" and ")} because of ${{ heading }}. To prevent that, use ${columnRemedy(read.columns[0], "")}.`,
      );
    } else
      warn(
        finding.restriction`${{ heading }} may restrict selling, but is not applied. Check the item's terms of sale after the import.`,
      );
  }
  return cells;
}
