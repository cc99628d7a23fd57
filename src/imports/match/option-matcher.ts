/**
 * Matches a row by its sku, or by its name and options, in a table with columns such as `Size`. The row's *family* is
 * the items of its name whose options are known. Suppose that the market has the variant `Mug - Small`:
 *
 *   name  size   outcome
 *   Mug   Small  matches `Mug - Small`
 *   Mug   Large  adds the variant `Mug - Large`
 *   Cap   Large  adds the item `Cap`. Only a product's variants have options, so the size is stored in its source.
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import type { Pair } from "../cells/pair-list.ts";
import { finding } from "../findings/finding.ts";
import type { RowQuestions } from "../findings/row-questions.ts";
import { type ItemFileRow, type OptionColumnsIdentity, optionsLabel } from "../interpret/columns/item-row.ts";
import { appendCodeToName } from "../interpret/item-names.ts";
import {
  genericTableSystem,
  optionDigests,
  sourceKey,
  storedOptionDigests,
} from "../interpret/item-source.ts";
import { type CandidateItems, findBySku, type MatchBy } from "./candidate-items.ts";
import {
  hasOptionsOf,
  hasOtherSku,
  isCalled,
  isSameName,
  type MatchOutcome,
  productNameOf,
  skuTakenProblem,
} from "./row-match.ts";

interface Family {
  readonly items: ReadonlySet<ItemRow>;
  /** Keyed by `valuesKey`, because a product may have thousands of variants. */
  readonly byValues: ReadonlyMap<string, readonly { item: ItemRow; options: readonly Pair[] }[]>;
}

const valuesKey = (options: readonly Pair[]): string => String(options.map(({ value }) => value).sort());

function indexFamily(all: ReadonlySet<ItemRow>, items: CandidateItems): Family {
  const members = Array.from(all, (item) => {
    const own = item.links?.product?.options ?? [];
    const source = own.length === 0 ? items.sourceOf(item, genericTableSystem) : undefined;
    return { item, options: source ? storedOptionDigests(source) : optionDigests(own) };
  });
  return { items: all, byValues: Map.groupBy(members, ({ options }) => valuesKey(options)) };
}

/** A column may have been renamed, as from `Color` to `Colour`. Such options are compared in their order. */
function areSameOptions(ofRow: readonly Pair[], ofItem: readonly Pair[]): boolean {
  const renamed = ofItem.filter((own) => !ofRow.some(({ name }) => name === own.name));
  return ofRow.every(
    ({ name, value }) => (ofItem.find((own) => own.name === name) ?? renamed.shift())?.value === value,
  );
}

/** Returns the matcher for the rows of one file. */
export function createOptionMatcher(questions: RowQuestions): MatchBy<OptionColumnsIdentity> {
  const families = new WeakMap<CandidateItems, Map<string, Family>>();
  const storedSources = new Set<string>();

  /** `plainItems` are the items without a product that earlier rows of this name have added. */
  function familyOf(product: string | undefined, plainItems: readonly ItemRow[], items: CandidateItems) {
    const known = families.get(items) ?? new Map<string, Family>();
    const key = `${product} ${plainItems[0]?.id}`;
    const family =
      known.get(key) ?? indexFamily(new Set([...items.variantsOf(product), ...plainItems]), items);
    families.set(items, known.set(key, family));
    return family;
  }

  return (given, identity, items) => {
    const { nameWithoutOptions: name, options, source } = identity;
    if (identity.possibleProductRow) {
      const labels = { skip: "Skip it: it describes the variants", item: "It is an item of its own" };
      const answer = questions.ask("product-row", given, labels, () => {
        return finding.ambiguousItem`The row ${{ name }} has no options, and other rows have its variants. What is it?`;
      });
      if (answer !== "item") return answer ? "skipped" : "waits";
    }
    // A second product `Mug` is called `Mug (mug-2)`.
    const hasId = items.variantsOf(identity.namesWithId.product).length > 0;
    const names = hasId ? identity.namesWithId : identity.plainNames;
    const family = familyOf(names.product, hasId ? [] : items.withHandleOf(source), items);
    const hasFamily = family.items.size > 0;
    const digests = storedOptionDigests(source);
    const withOptions = (family.byValues.get(valuesKey(digests)) ?? [])
      .filter((member) => areSameOptions(digests, member.options))
      .map(({ item }) => item);
    const outsideFamily = (text: string | undefined) =>
      [items.withName(text)].find((item) => item && !family.items.has(item));
    // A name such as `Mug (M-2)` says that another row has this name and these options, so they identify no item.
    const hasCode = !isSameName(given.name, name) && !isSameName(given.name, identity.plainNames.name);
    const byName =
      items.withName(given.fallbackNames?.name) ??
      (hasCode
        ? items.withName(given.name)
        : (withOptions.find((one) => withOptions.length === 1 || isSameName(one.name, names.name)) ??
          outsideFamily(names.name)));
    const bySku = findBySku(given, items);
    const fitsSku = (item: ItemRow): boolean =>
      withOptions.includes(item) ||
      (isCalled(item, name) && (!family.items.has(item) || hasOptionsOf(given, item)));
    const namesOtherItem = byName ? byName !== bySku : options.length === 0 && hasFamily;
    if (bySku && namesOtherItem && !fitsSku(bySku)) return skuTakenProblem(bySku);
    let item = bySku ?? byName;

    const namesake = item || given.product || hasFamily ? undefined : outsideFamily(name);
    if (namesake && !hasCode && !hasOtherSku(namesake, given)) {
      const labels = { same: "It is that item", other: "It is another variant" };
      const answer = questions.ask("options", given, labels, () => {
        return finding.ambiguousItem`The row has the options ${{ options: optionsLabel(options) }}, and those of the existing ${{ item: namesake.name }} are not known. Is the row about that item?`;
      });
      if (answer === undefined) return "waits";
      if (answer === "same") item = namesake;
    }

    const withSource = (row: ItemFileRow): MatchOutcome => {
      const stored = item && items.sourceOf(item);
      const isFree = !items.withSource(source) && !storedSources.has(sourceKey(source));
      if (hasCode || !isFree || (stored && stored.system !== genericTableSystem)) return { row, item };
      storedSources.add(sourceKey(source));
      return { row, item, source };
    };
    if (item !== undefined) {
      const isMember = family.items.has(item);
      // Unless the row names this item, it keeps the row's name, which the plan reports as differing.
      const isNamed = isMember || item === byName || isCalled(item, name);
      const { product, options: _options, ...plain } = { ...given, ...(isNamed && { name: item.name }) };
      // An item `Mug (M-2)` was imported without its options, and does not become a variant now.
      if (!isMember && isSameName(item.name, appendCodeToName(name, given.sku ?? "")))
        return { row: plain, item };
      if (!product) return isNamed && !productNameOf(item) ? withSource(plain) : { row: plain, item };
      const own = isMember ? item.links?.product : undefined;
      // A row that lists only some of the item's options must not remove the others.
      const keptOptions =
        own && own.options.length > options.length && hasOptionsOf(given, item) && own.options;
      const links = { product: own?.name ?? (hasId ? names.product : product) ?? product };
      return { row: { ...given, ...plain, ...links, ...(keptOptions && { options: keptOptions }) }, item };
    }
    if (given.product) return { row: hasId ? { ...given, ...names } : given, item };
    const isNameTaken = items.withName(given.name) !== undefined;
    if (options.length > 0 && withOptions.length === 0 && (hasFamily || isNameTaken))
      return { row: { ...given, ...names, options }, item };
    const isBesideVariants = hasFamily && options.length === 0 && !identity.possibleProductRow;
    if (!given.sku && (isNameTaken || isBesideVariants))
      return finding.ambiguousItem`The market has ${{ item: name }} in variants with options such as a size, and the row does not say which variant it means. Add its options. If it is another item, give it another name; if it is the whole product, delete it.`;
    return withSource(isNameTaken ? { ...given, name: appendCodeToName(name, given.sku ?? "") } : given);
  };
}
