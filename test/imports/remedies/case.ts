/** The form of a case: a market, a file that gets a finding there, and what each of the finding's remedies must do. */
import type { FindingCode, JobKind } from "../../../src/imports/findings/finding-codes.ts";
import type { Shop } from "../drawn-market.ts";

export type File = string | Uint8Array;

/** The values of an item, or of an order. `stock` is the units on hand at `default`, and `at north` those there. */
export type Values = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

/** Values by an item's name, or by `order 0`. */
export type State = Readonly<Record<string, Values>>;

export interface Case {
  readonly code: FindingCode;
  /** The file that fills the empty market. The default is `mugAndBowl`. */
  readonly market?: string;
  readonly job: JobKind;
  /** The first request's further parameters, such as `location=north`. A delivery has the name `Note 2`. */
  readonly parameters?: readonly string[];
  /** A function may use the market first, for example to export it. */
  readonly file: File | ((shop: Shop) => Promise<File>);
  /** The correction that the finding's sentence asks for together with its remedy. */
  correct?(file: string): string;
  /**
   * For each way to follow the remedies, all values that then change. A remedy is written as `sheet=Items`, with what
   * the user fills in, or as `without sheet`. `A and B` takes two remedies of one reply. `A then B` sends the file
   * with A, and takes B from that reply. `stops` says that the reply still has a problem, and that nothing changes, as with a wrong encoding.
   */
  readonly outcomes: Readonly<Record<string, State | "stops">>;
}

export type Cases = Readonly<Record<string, Case>>;

export const mugAndBowl = "name,sku,price,quantity\nMug,M-1,5,10\nBowl,B-1,8,20";
/** The mugs are at two locations, and the bowls only at `north`. */
export const withNorth = "name,sku,price,quantity,quantity @ north\nMug,M-1,5,10,3\nBowl,B-1,8,,20";

export const exportOf = async ({ url }: Shop, path = "/stocks?format=csv"): Promise<string> =>
  await (await fetch(url + path)).text();
