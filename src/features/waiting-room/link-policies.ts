/** Policies that run the checks of link-plan.ts for every command that can change an item's product or components. */
import type { Hash128 } from "../../lib/hash128.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import type { ItemDefinition } from "../../market/definition/definition.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { indexOf, resolveItem, rowsOf } from "../../market/state/market.ts";
import { putRow, type Transaction } from "../../market/state/transaction.ts";
import { foldName } from "../../market/values/names.ts";
import { policiesForTakenUnits } from "../holds/taken-lines.ts";
import { dropImport } from "../imports/drop-import.ts";
import { importInProgress, importLock } from "../imports/import-lock.ts";
import { isStagedWithParts } from "../imports/rules.ts";
import { stagedPartsTable } from "../imports/tables.ts";
import type { EditRequest } from "../items/feature.ts";
import { changesLinks, linkRules, linksOfAddition } from "../items/link-edit.ts";
import { checkComponents } from "../items/link-refusals.ts";
import { changeProduct, productChanged } from "../items/products.ts";
import { itemProtected, planLinks, type Renames } from "./link-plan.ts";
import { salesTable } from "./tables.ts";

type ProtectionPolicy<Fields> = Policy<AnyCommand & Fields, typeof itemProtected>;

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

export const protectionOnAddition: ProtectionPolicy<{ readonly item: ItemDefinition }> = {
  refusals: [itemProtected],
  decide({ market }, command, decide) {
    const plan = planLinks(market, [linksOfAddition(command.item)]);
    return "reason" in plan ? plan : decide(command);
  },
};

export const protectionOnEdit: ProtectionPolicy<EditRequest> = {
  refusals: [itemProtected],
  changes: [productChanged],
  decide(transaction, command, decide) {
    const { market } = transaction;
    const item = changesLinks(command) ? resolveItem(market, command.item) : undefined;
    // The command itself refuses unknown items and invalid components.
    if (item === undefined || checkComponents(market, item, command.uses ?? [])) return decide(command);
    const plan = planLinks(market, [{ ...command, item: item.id }]);
    return "reason" in plan
      ? plan
      : decide({ ...command, beforeEdit: () => renameProducts(transaction, plan) });
  },
};

export const protectionOnRename: ProtectionPolicy<{ readonly product: string; readonly name?: string }> = {
  refusals: [itemProtected],
  decide(transaction, command, decide) {
    const { market } = transaction;
    const { product, name } = command;
    if (name === undefined) return decide(command);
    // If the new name already exists, no variant moves: it is either a new spelling of the old name, or the command
    // refuses it.
    const moved = market.variants.has(foldName(name)) ? [] : variantsOf(market, product);
    const plan = planLinks(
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
 * Checks all product and component edits of an import when it is committed. Products are renamed at that point too,
 * because their variants may be in different parts. A refusal also discards the staged parts.
 */
export const protectionOnImport: ProtectionPolicy<{ readonly import: Hash128; readonly parts: number }> = {
  refusals: [itemProtected],
  changes: [productChanged],
  decide(transaction, command, decide) {
    const { market } = transaction;
    if (!isStagedWithParts(market, command.import, command.parts)) return decide(command);
    const plan = planLinks(
      market,
      indexOf(market, stagedPartsTable).links.flatMap(({ edits }) => edits),
    );
    if ("reason" in plan) {
      dropImport(transaction);
      return plan;
    }
    const result = decide(command);
    if (indexOf(market, stagedPartsTable).isAccepted) renameProducts(transaction, plan);
    return result;
  },
};

/**
 * Refuses a new sale while an import is in progress. An accepted import was not checked against that sale, and can no
 * longer be refused.
 */
export const importLockOnSale: typeof importLock = {
  ...importLock,
  decide: (transaction, command, decide) =>
    linkRules.of(transaction.market).protectsLinks
      ? importLock.decide(transaction, command, decide)
      : decide(command),
};

/** Refuses to hold an item while an accepted import has yet to set its components. */
export const { making: pendingQuotas, changing: pendingQuotasOnChange } = policiesForTakenUnits<
  typeof importInProgress
>({
  refusals: [importInProgress],
  applies: (market) => linkRules.of(market).protectsLinks && indexOf(market, stagedPartsTable).isAccepted,
  decide: ({ market }, { lines }, decide) =>
    indexOf(market, stagedPartsTable).links.some(({ users }) => lines.some(({ item }) => users.has(item.id)))
      ? { reason: "import-in-progress" }
      : decide(),
});
