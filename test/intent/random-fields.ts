/**
 * Generates random values for the fields of commands. It uses only a few items, names and customers, so that commands
 * often affect each other.
 */
import type { ImportRow } from "../../src/features/imports/import-rows.ts";
import type { ItemEdit } from "../../src/features/items/edit-fields.ts";
import { type Admission, arrivalMax } from "../../src/features/orders/admission.ts";
import type { Hash128 } from "../../src/lib/hash128.ts";
import { integerBetween, type Random } from "../../src/lib/random.ts";
import type { Actor } from "../../src/market/changes/actor.ts";
import type { ItemDefinition } from "../../src/market/definition/definition.ts";
import { stockAt } from "../../src/market/items/item-stock.ts";
import type { TermsChange } from "../../src/market/items/item-terms.ts";
import { type TermName, termDeclarations, termNames } from "../../src/market/items/term-declarations.ts";
import { itemWithId, type Market } from "../../src/market/state/market.ts";
import type { Item } from "./catalog.ts";
import type { Hold, Model } from "./model.ts";

/** One random generator per field of `T`. A new field fails the type check until it has a generator. */
type FieldGenerators<T> = { readonly [Name in keyof T]-?: () => Exclude<T[Name], undefined> };

/**
 * Creates the random generators for one run. `server` is the shop's API key, which may sell but lacks the admin scope.
 */
export function createRandomFields(
  random: Random,
  model: Model,
  market: Market,
  server: NonNullable<Actor["key"]>,
) {
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  const chance = (share: number): boolean => random() < share;
  const pick = <T>(values: readonly T[]): T | undefined => values[between(0, values.length - 1)];
  const oneOf = <const T>(...values: readonly T[]): T => pick(values) as T;
  let serial = 0;
  const unique = (): Hash128 => [++serial, 0, 0, serial];
  const orNull = <T>(share: number, value: T): T | null => (chance(share) ? null : value);

  /** Generates an object with one or two random fields. Fields named in `favoured` are picked more often. */
  function someFields<T>(draws: FieldGenerators<T>, ...favoured: readonly (keyof T)[]): T {
    const names = Array.from({ length: between(1, 2) }, () =>
      oneOf(...(Object.keys(draws) as (keyof T)[]), ...favoured),
    );
    return Object.fromEntries(names.map((name) => [name, draws[name]()])) as T;
  }

  const item = (): Item => oneOf(...model.catalog);
  const reference = ({ id }: Item = item()) => ({ kind: "id", id }) as const;
  const stock = ({ id }: Item, location = "default") => stockAt(itemWithId(market, id), location);
  const productName = (): string => oneOf("Runer", "Runner", "RUNNER", "Boot", "Clog");
  const soon = (): number => model.time + 1_000 * between(-1, 5);
  const uses = () =>
    Array.from({ length: oneOf(0, 1, 1, 1, 2) }, () => ({ item: reference(), units: oneOf(1, 1, 2) }));
  const lotOf = (customer: string): number => customer.toLowerCase().charCodeAt(0);

  const termDraws: Partial<Record<TermName, () => unknown>> = {
    maxPerCustomer: () => orNull(0.25, between(1, 3)),
    maxPerOrder: () => orNull(0.5, between(1, 3)),
    retired: () => orNull(0.7, true),
    hidden: () => orNull(0.6, true),
    requiresShipping: () => orNull(0.5, true),
    coversBundles: () => orNull(0.2, true),
    availableFrom: () => orNull(0.5, soon()),
    availableUntil: () => orNull(0.7, soon() + 10_000),
    unit: () => orNull(0.8, "pair"),
  };
  const valuesByKind = {
    flag: () => true,
    setting: () => true,
    count: () => 2,
    time: soon,
    text: () => "pair",
  };
  for (const name of termNames)
    termDraws[name] ??= () => orNull(0.8, valuesByKind[termDeclarations[name].kind]());

  const terms = (): TermsChange =>
    someFields<TermsChange>(
      termDraws as Parameters<typeof someFields<TermsChange>>[0],
      "coversBundles",
      "coversBundles",
      "maxPerCustomer",
      "maxPerCustomer",
      "maxPerCustomer",
      "maxPerCustomer",
    );

  const edit = () =>
    someFields<Omit<ItemEdit, "stocks">>(
      {
        priceMinor: () => between(1, 99),
        delta: () => oneOf(-1, 1, 2, 4),
        texts: () => ({ [oneOf("name", "name", "title", "topic", "sku")]: `Text ${++serial}` }),
        product: () => orNull(0.2, { name: productName() }),
        terms,
        uses,
      },
      "delta",
      "product",
    );

  const newItem = (): ItemDefinition => ({
    name: `Item ${++serial}`,
    priceMinor: between(1, 99),
    quantity: between(0, 4),
    ...(chance(0.6) && { product: { name: productName() } }),
    ...(chance(0.3) && { uses: [{ item: reference(), units: 1 }] }),
  });

  /**
   * Generates a random import row, which edits no item that an earlier row edits. If an earlier row moved a variant to
   * another product, this row often moves a sibling variant there too.
   */
  function importRow(earlier: readonly ImportRow[]): ImportRow {
    const edits = earlier.filter((row) => row.kind === "edit-item");
    const others = model.catalog.filter(({ id }) => !edits.some((row) => row.item.id === id));
    const moved = edits.find(({ product }) => product);
    const sibling =
      moved && others.find(({ product }) => product && product === model.catalog[moved.item.id - 1]?.product);
    if (sibling && moved.product && chance(0.8))
      return { kind: "edit-item", item: reference(sibling), product: moved.product };
    const target = pick(others);
    if (target === undefined || chance(0.06)) return { kind: "add-item", item: newItem() };
    if (chance(0.02)) return { kind: "add-location", name: `Store ${++serial}`, sells: true };
    const { quantity, supplied } = stock(target);
    const north = { location: "north", supplied: stock(target, "north").supplied };
    const row = { kind: "edit-item", item: reference(target) } as const;
    if (chance(0.05))
      return { ...row, source: { system: "shop", handle: `h${between(1, 3)}`, variant: "v" } };
    if (quantity > 0 && chance(0.05))
      return { ...row, delta: 0, supplied, moved: quantity, stocks: [{ ...north, delta: quantity }] };
    const fields = edit();
    return {
      ...row,
      ...fields,
      ...(fields.delta !== undefined && { supplied }),
      ...(chance(0.1) && { stocks: [{ ...north, delta: oneOf(-1, 1, 2) }] }),
    };
  }

  /**
   * Generates a waiting-room ticket, usually an admitted one. Otherwise it is missing, too early, expired, used up, or
   * another customer's.
   */
  function ticket(holder = "ann"): { readonly admission?: Admission } {
    const sale = pick([...model.sales.values()]);
    if (sale === undefined || chance(0.25)) return {};
    const customer = chance(0.05) ? "bob" : holder;
    const isIssued = chance(sale.issuedUntil.has(lotOf(customer)) ? 0.7 : 0.1);
    const arrival = isIssued ? arrivalMax : Math.max(0, sale.admittedUntil.length - oneOf(0, 1, 1, 1, 1, 3));
    return { admission: { sale: sale.nonce, customer, arrival, lot: lotOf(customer) } };
  }

  /** Picks a random hold: usually an active one, and otherwise one of the most recent, even if it has ended. */
  function hold(activeShare = 0.9): Hold | undefined {
    const all = [...model.holds.values()];
    return pick(chance(activeShare) ? all.filter(({ row }) => !row.end) : all.slice(-6));
  }

  return {
    ...{ model, between, chance, pick, oneOf, unique, item, reference, stock, productName, soon, lotOf },
    ...{ terms, edit, newItem, importRow, ticket, hold },
    customer: (): string => oneOf("ann@example.com", "Ann@example.com", "bob", "cy", "di"),
    /** Picks the caller of a command: the shop's server, or the given buyer using a token. */
    caller: (buyer?: string): Actor => (buyer && chance(0.5) ? { key: server, buyer } : { key: server }),
    lines: () =>
      Array.from({ length: oneOf(1, 1, 1, 2) }, () => ({ item: reference(), quantity: oneOf(1, 1, 2) })),
  };
}

export type RandomFields = ReturnType<typeof createRandomFields>;
