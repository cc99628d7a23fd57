/**
 * The columns with which other shop systems restrict selling, such as `active` or `Status`. A restriction is applied,
 * or else asked about. A *draft* is an item that is both retired and hidden.
 */

import { saysNoPattern, saysYesPattern } from "../../cells/cell-text.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/finding-list.ts";
import { headingKey } from "../../map/heading-key.ts";
import { columnRemedy, type FieldTexts, type UserColumnMapping } from "./item-fields.ts";

const effects = { retired: "retired", hidden: "hidden", maxPerOrder: "limited to one per order" } as const;
type Fields = readonly (keyof typeof effects)[];

export interface RestrictionColumn {
  readonly columnIndex: number;
  readonly heading: string;
  /** The cells that leave the item on sale as usual. */
  readonly free: RegExp;
  /** A cell that matches `restricts` sets these fields. */
  readonly sets: Fields;
  readonly restricts: RegExp | undefined;
  /** Whether the user has said that no column has the first field that this one would set. */
  readonly isDeclined: boolean;
}

const named = (names: string): RegExp => new RegExp(`^(?:product|variant|item)?(?:is)?(?:${names})$`);
const or = (pattern: RegExp, words: string): RegExp => new RegExp(`${pattern.source}|^(?:${words})$`, "i");
const offSaleWords =
  "draft|inactive|disabled|archived|discontinued|unpublished|private|proposed|rejected|deleted";
const offSale = or(saysNoPattern, offSaleWords);
const onSale = or(
  saysYesPattern,
  "active|enabled|publish(?:ed)?|public|visible|live|available|in[ _]?stock|both|catalog, search",
);
const onSaleOrUnits = or(onSale, "[1-9][\\d.,]*");
const draft = ["retired", "hidden"] as const;
const activeHeadings =
  "active|enabled|visible|released|published(?:ononlinestore)?|aktiv|sichtbar|veröffentlicht|actif|publié|activo|publicado|attivo|pubblicato";
const individualHeadings =
  "soldindividually|nureinzelnverkaufen|vendreindividuellement|vendutosingolarmente|vendidoindividualmente";
const availabilityHeadings =
  /availab(?:lefor|ility)|^(?:is)?(?:available|instock|enstock|eninventario|existencias|vorrätig|stockstatus|online|activeonline)$/;
const minimumHeadings =
  /^min.*(?:order|purchase|cart|sale)|^minimalquantity|^moq$|mindestbestell|^qtyincrements/;
const limitHeadings =
  /^max.*(?:order|purchase|cart|sale|customer|qty|quantity)|^limit(?!ededition)|(?:order|purchase)limit|restrict|membersonly|minimumage|^preorder(?:enabled)?$|embargo|(?:release|launch|available|onsale)date|dateavailable/;

/** The first rule whose heading matches applies. */
const rules: readonly (readonly [heading: RegExp, free: RegExp, restricts?: RegExp, sets?: Fields])[] = [
  [named(activeHeadings), onSale, offSale, draft],
  [named("(?:available)?forsale|availablefororder|sellable|allowpurchases"), onSale, offSale, ["retired"]],
  [named("isretired|discontinued|notforsale|gesperrt"), saysNoPattern, saysYesPattern, ["retired"]],
  [named("hidden|hide"), saysNoPattern, saysYesPattern, ["hidden"]],
  [named(`${offSaleWords}|inaktiv|unreleased|not(?:yet)?released`), saysNoPattern, saysYesPattern, draft],
  [named("(?:post)?status|statut"), onSale, new RegExp(`^(?:${offSaleWords}|pending|hidden)$`, "i"), draft],
  [named(individualHeadings), saysNoPattern, saysYesPattern, ["maxPerOrder"]],
  // An item that is kept off the web may still be sold at the till. The value `hidden` only keeps it out of lists.
  [/visibili[td]|sichtbarkeit/, onSaleOrUnits, or(offSale, "unavailable"), ["hidden"]],
  [availabilityHeadings, onSaleOrUnits],
  [minimumHeadings, or(saysNoPattern, "1(?:[.,]0+)?")],
  [limitHeadings, saysNoPattern],
];

/** No rule sets a field whose column the user has named. If that is the rule's first field, it sets none. */
export const findRestrictions = (headings: string[], answers: UserColumnMapping): RestrictionColumn[] =>
  headings.flatMap((heading, columnIndex) => {
    const key = headingKey(heading);
    const [, free, restricts, all = []] = rules.find(([pattern]) => pattern.test(key)) ?? [];
    const sets = all[0] && answers.has(all[0]) ? [] : all.filter((field) => !answers.has(field));
    const isDeclined = all[0] !== undefined && answers.get(all[0])?.length === 0;
    return free ? { columnIndex, heading: heading.slice(0, 100), free, restricts, sets, isDeclined } : [];
  });

export const unappliedWarning = (heading: string): Finding =>
  finding.restriction`${{ heading }} is not applied, and changes no terms of sale.`;

/**
 * Overrides the row's cells. In a shop's export, a column that could make the item a draft also says that it is none,
 * and the other columns are known to leave the item on sale.
 */
export function applyRestrictions(
  record: readonly string[],
  restrictions: readonly RestrictionColumn[],
  { cells, warn }: { readonly cells: FieldTexts; readonly warn: AddRowWarning },
  isShopExport: boolean,
): void {
  for (const { columnIndex, heading, free, restricts, sets, isDeclined } of restrictions) {
    const [cell, [first]] = [record[columnIndex], sets];
    if (!cell) continue;
    if (free.test(cell)) {
      if (isShopExport && draft.every((field) => sets.includes(field))) cells.published = "yes";
    } else if (first && restricts?.test(cell)) {
      for (const field of sets) cells[field] = field === "maxPerOrder" ? "1" : "yes";
      const effect = sets.map((field) => effects[field]).join(" and ");
      warn(
        finding.restriction`The item is ${effect} because of ${{ heading }}. To prevent that, use ${columnRemedy(first, "")}.`,
      );
    } else if (isDeclined || (isShopExport && !sets.includes("retired"))) warn(unappliedWarning(heading));
    else cells.restriction ||= `${heading}: ${cell.slice(0, 100)}`;
  }
}
