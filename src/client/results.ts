/**
 * Converts the service's replies to the result objects that the client's methods return, for writes, lookups and paged
 * lists. A result holds its data in a field such as `item` or `order`.
 */
import { readData, readOptionalData } from "./answers.ts";
import { type Fields, optionalText } from "./fields.ts";
import type { FinalReply } from "./sender.ts";
import type { ReplyFacts } from "./types.ts";

/** The largest page size that the service allows. Using it minimises the number of requests. */
export const pageMax = 1_000;

/** The longest wait that the service allows for a long poll. Using it minimises the number of requests. */
export const changeWaitSeconds = 30;

type Parse<T> = (data: unknown) => T;

type Field<Name extends string, T> = Readonly<Record<Name, T>>;

type LookupResult<Name extends string, T> =
  | ({ readonly kind: "found" } & Field<Name, T>)
  | { readonly kind: "missing" };

type Page<Name extends string, Row> = Field<Name, readonly Row[]> & {
  readonly next: string | undefined;
  readonly facts: ReplyFacts;
};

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
  parse: Parse<T>,
): (body: Fields) => { readonly kind: Kind } & Field<Name, T> {
  return ({ data }) => ({ kind, ...field(name, parse(data)) });
}

export function dataOf<T>(parse: Parse<T>): (reply: FinalReply) => T {
  return ({ answer }) => readData(answer, ({ data }) => parse(data));
}

/** Returns a parser for the reply to a lookup. Its result is `found`, or `missing` for a 404 with this `reason`. */
export function lookup<Name extends string, T>(
  reason: string,
  name: Name,
  parse: Parse<T>,
): (reply: FinalReply) => LookupResult<Name, T> & { readonly facts: ReplyFacts } {
  return ({ answer, facts }) => {
    const found = readOptionalData(answer, reason, ({ data }) => field(name, parse(data)));
    return found === undefined ? { kind: "missing", facts } : { kind: "found", ...found, facts };
  };
}

export function pageOf<Name extends string, Row>(
  name: Name,
  parse: Parse<readonly Row[]>,
): (reply: FinalReply) => Page<Name, Row> {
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
  read: (next: string | undefined) => Promise<Page<NoInfer<Name>, Row>>,
): AsyncGenerator<Row, void, undefined> {
  for (let page = await read(undefined); ; page = await read(page.next)) {
    yield* page[name];
    if (page.next === undefined) return;
  }
}
