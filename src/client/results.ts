/**
 * Converts the service's replies to the result objects that the client's methods return, for writes, lookups and paged
 * lists. A result holds its data in a field such as `item` or `order`.
 */
import { readData, readOptionalData } from "./answers.ts";
import { type Fields, optionalText, type Parser } from "./fields.ts";
import type { LookupResult } from "./outcomes.ts";
import type { FinalReply } from "./sender.ts";
import type { Page } from "./types.ts";

/** The largest page size that the service allows. Using it minimises the number of requests. */
export const pageMax = 1_000;

/** The longest wait that the service allows for a long poll. Using it minimises the number of requests. */
export const changeWaitSeconds = 30;

type Field<Name extends string, T> = Readonly<Record<Name, T>>;

type PageOf<Name extends string, Row> = Field<Name, readonly Row[]> & Page;

function field<Name extends string, T>(name: Name, value: T): Field<Name, T> {
  return { [name]: value } as Field<Name, T>;
}

/**
 * Returns a parser for the reply to a write request. Its result has this `kind`, and the parsed data in the field
 * `name`.
 */
export function result<Kind extends string, Name extends string, T>(
  kind: Kind,
  name: Name,
  parse: Parser<T>,
): (body: Fields) => { readonly kind: Kind } & Field<Name, T> {
  return ({ data }) => ({ kind, ...field(name, parse(data)) });
}

export function dataOf<T>(parse: Parser<T>): (reply: FinalReply) => T {
  return ({ answer }) => readData(answer, ({ data }) => parse(data));
}

/** Returns a parser for the reply to a lookup. Its result is `found`, or `missing` for a 404 with this `reason`. */
export function lookup<Name extends string, T>(
  reason: string,
  name: Name,
  parse: Parser<T>,
): (reply: FinalReply) => LookupResult<Field<Name, T>> {
  return ({ answer, facts }) => {
    const found = readOptionalData(answer, reason, ({ data }) => field(name, parse(data)));
    return found === undefined ? { kind: "missing", facts } : { kind: "found", ...found, facts };
  };
}

export function pageOf<Name extends string, Row>(
  name: Name,
  parse: Parser<readonly Row[]>,
): (reply: FinalReply) => PageOf<Name, Row> {
  return ({ answer, facts }) =>
    readData(answer, (body) => ({
      ...field(name, parse(body.data)),
      next: optionalText(body, "next"),
      facts,
    }));
}

/** Yields the rows of all pages. `read` receives the previous page's `next` cursor. */
export async function* eachRow<Name extends string, Row>(
  name: Name,
  read: (next: string | undefined) => Promise<PageOf<NoInfer<Name>, Row>>,
): AsyncGenerator<Row, void, undefined> {
  for (let page = await read(undefined); ; page = await read(page.next)) {
    yield* page[name];
    if (page.next === undefined) return;
  }
}

export async function allRows<Row>(rows: AsyncIterable<Row>): Promise<Row[]> {
  const all: Row[] = [];
  for await (const row of rows) all.push(row);
  return all;
}
