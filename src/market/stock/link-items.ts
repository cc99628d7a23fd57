/**
 * Changes an item's product and components (item-links.ts). The caller validates the change beforehand, and records it
 * afterwards.
 */
import type { ComponentsRequest, ItemLinks, ProductRequest } from "../items/item-links.ts";
import { setLinks, variantsOf } from "../items/item-table.ts";
import { applyTermsChange, type StoredTerms } from "../items/item-terms.ts";
import { type Item, type Market, resolveItem } from "../state/market.ts";

/** Updates an item's product or components. A field that is set to `undefined` is removed. */
export function changeLinks(
  market: Market,
  item: Item,
  change: { readonly [Name in keyof ItemLinks]?: ItemLinks[Name] | undefined },
): void {
  const { product, uses, hasNoStock } = { ...item.links, ...change };
  const links = { ...(product && { product }), ...(uses && { uses, ...(hasNoStock && { hasNoStock }) }) };
  setLinks(market, item, (product ?? uses) && links);
}

/**
 * Makes the item a variant of a product. The product's canonical name and terms of sale are copied from its existing
 * variants. Earlier purchases of the item do not count towards the product's limit.
 */
export function joinProduct(market: Market, item: Item, request: ProductRequest): void {
  const siblings = variantsOf(market, request.name);
  const own = item.links?.product;
  const options = request.options ?? own?.options ?? [];
  if (own !== undefined && siblings.includes(item))
    return changeLinks(market, item, { product: { ...own, options } });
  const { name, terms: given } = siblings[0]?.links?.product ?? request;
  const { countedSince, ...shared }: StoredTerms = given ?? {};
  const isCounted = countedSince !== undefined && market.rules.countsAllVariants;
  const terms = applyTermsChange(
    isCounted ? { countedSince: market.position } : undefined,
    shared,
    market.position,
  );
  return changeLinks(market, item, { product: { name, options, ...(terms && { terms }) } });
}

/** Sets the item's components. With an empty list, the item has its own stock again. */
export function setComponents(market: Market, item: Item, request: ComponentsRequest): void {
  const uses = request.flatMap(({ item: reference, units }) => {
    const id = resolveItem(market, reference)?.id;
    return id === undefined ? [] : [{ id, units }];
  });
  changeLinks(market, item, { uses: uses.length === 0 ? undefined : uses });
}
