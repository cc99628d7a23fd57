/**
 * Policies (command middleware) for every command that can change an item's product or components. They refuse
 * edits that would free an item from its sale, its purchase limits or its shared stock. link-plan.ts has the checks.
 */
import type { Hash128 } from "../../lib/hash128.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import type { ItemDefinition } from "../../market/definition/definition.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { resolveItem, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { putRow, type Transaction } from "../../market/state/transaction.ts";
import { foldName } from "../../market/values/names.ts";
import { policiesFromUnitsCheck } from "../holds/taken-lines.ts";
import { dropImport } from "../imports/drop-import.ts";
import { importInProgress, importLock } from "../imports/import-lock.ts";
import { isStagedWithParts } from "../imports/rules.ts";
import { stagedPartsTable } from "../imports/tables.ts";
import type { EditRequest } from "../items/feature.ts";
import { changesLinks, linkEditForNewItem, linkRules } from "../items/link-edit.ts";
import { checkComponents } from "../items/link-refusals.ts";
import { changeProduct, productChanged } from "../items/products.ts";
import { checkLinkEdits, itemProtected, type Renames } from "./link-plan.ts";
import { salesTable } from "./tables.ts";

type LinkCheckPolicy<Fields> = Policy<AnyCommand & Fields, typeof itemProtected>;

function renameInSales(transaction: Transaction, renames: Renames): void {
  if (renames.size === 0) return;
  const sales = rowsOf(transaction.market, salesTable);
  for (const sale of sales.all(({ products }) => products.some((name) => renames.has(foldName(name))))) {
    const products = new Set(sale.products.map((name) => renames.get(foldName(name)) ?? name));
    putRow(transaction, salesTable, { ...sale, products: [...products] });
  }
}

function renameProducts(transaction: Transaction, renames: Renames): void {
  for (const [from, to] of renames) changeProduct(transaction, from, {}, to);
  renameInSales(transaction, renames);
}

export const linkCheckOnItemAddition: LinkCheckPolicy<{ readonly item: ItemDefinition }> = {
  refusals: [itemProtected],
  decide({ market }, command, decide) {
    const plan = checkLinkEdits(market, [linkEditForNewItem(command.item)]);
    return "reason" in plan ? plan : decide(command);
  },
};

export const linkCheckOnItemEdit: LinkCheckPolicy<EditRequest> = {
  refusals: [itemProtected],
  changes: [productChanged],
  decide(transaction, command, decide) {
    const { market } = transaction;
    const item = changesLinks(command) ? resolveItem(market, command.item) : undefined;
    // Skip this check for an unknown item or invalid components: the wrapped command refuses those itself.
    if (item === undefined || checkComponents(market, item, command.uses ?? [])) return decide(command);
    const plan = checkLinkEdits(market, [{ ...command, item: item.id }]);
    return "reason" in plan
      ? plan
      : decide({ ...command, beforeEdit: () => renameProducts(transaction, plan) });
  },
};

export const linkCheckOnProductRename: LinkCheckPolicy<{ readonly product: string; readonly name?: string }> =
  {
    refusals: [itemProtected],
    decide(transaction, command, decide) {
      const { market } = transaction;
      const { product, name } = command;
      if (name === undefined) return decide(command);
      // If a product already has the new name, there are no moved variants to check. Either only the name's case changes,
      // or the rename will be refused.
      const moved = market.variants.has(foldName(name)) ? [] : variantsOf(market, product);
      const plan = checkLinkEdits(
        market,
        moved.map(({ id }) => ({ item: id, product: { name } })),
      );
      if ("reason" in plan) return plan;
      const result = decide(command);
      if (!("reason" in result)) renameInSales(transaction, new Map([[foldName(product), name]]));
      return result;
    },
  };

/**
 * When an import is committed, checks that its edits of products and bundles free no item from its sale, purchase
 * limits or shared stock. If the check fails, the uploaded rows are discarded. Products are also renamed at the commit,
 * because a product's variants may be spread over several uploaded parts.
 */
export const linkCheckOnImport: LinkCheckPolicy<{ readonly import: Hash128; readonly parts: number }> = {
  refusals: [itemProtected],
  changes: [productChanged],
  decide(transaction, command, decide) {
    const { market } = transaction;
    if (!isStagedWithParts(market, command.import, command.parts)) return decide(command);
    const plan = checkLinkEdits(
      market,
      tableIndexOf(market, stagedPartsTable).links.flatMap(({ edits }) => edits),
    );
    if ("reason" in plan) {
      dropImport(transaction);
      return plan;
    }
    const result = decide(command);
    if (tableIndexOf(market, stagedPartsTable).isAccepted) renameProducts(transaction, plan);
    return result;
  },
};

/**
 * Refuses to create a sale while an import is in progress. The import's edits may conflict with the new sale, and an
 * import cannot be refused once it has been accepted.
 */
export const importLockOnSale: typeof importLock = {
  ...importLock,
  decide: (transaction, command, decide) =>
    linkRules.of(transaction.market).protectsLinks
      ? importLock.decide(transaction, command, decide)
      : decide(command),
};

/**
 * Refuses a hold on an item that a running import is about to turn into a bundle, or whose components the import is
 * about to change.
 */
export const { making: importLockOnHold, changing: importLockOnHoldChange } = policiesFromUnitsCheck<
  typeof importInProgress
>({
  refusals: [importInProgress],
  applies: (market) =>
    linkRules.of(market).protectsLinks && tableIndexOf(market, stagedPartsTable).isAccepted,
  decide: ({ market }, { lines }, decide) =>
    tableIndexOf(market, stagedPartsTable).links.some(({ users }) =>
      lines.some(({ item }) => users.has(item.id)),
    )
      ? { reason: "import-in-progress" }
      : decide(),
});
