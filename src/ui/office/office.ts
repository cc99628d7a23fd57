/**
 * The Preact context and hooks shared by the back office screens. The screens use only the market's HTTP API, so they
 * work both in the operator's console (as its Sell area) and at `/office`, where staff sign in with an API key.
 */
import { createContext } from "preact";
import { useContext, useEffect, useRef } from "preact/hooks";
import { present } from "../../lib/assert.ts";
import { type ApiError, userFacingErrorMessage } from "../model/error-message.ts";
import type { Finding } from "../model/file-choices.ts";
import { type Api, type LoadState, useAsyncData } from "../shared/market-data.ts";
import { formatDateTime } from "./days.ts";

export type Order = Api["Order"];
export type OrderProps = { readonly order: Order };
export type { Api };

export type Scope = Api["Key"]["scopes"][number];

export interface Reply<Data> {
  readonly data: Data;
  readonly next?: string | number;
  /** The log position from the reply's `Bazaar-Position` header. */
  readonly position: number;
}

/** A failed request. Its message can be shown to the user. */
export class RequestRefusedError extends Error {
  readonly details: ApiError & {
    readonly next?: string;
    readonly obstacle?: string;
    /** The refusal is in the market's log, so the request's idempotency key is used up. */
    readonly isDecided?: boolean;
    readonly problems?: readonly Finding[];
  };

  constructor(facts: RequestRefusedError["details"]) {
    super(userFacingErrorMessage(facts));
    this.details = facts;
  }
}

export const isRefusal = (error: unknown, reason: string): error is RequestRefusedError =>
  error instanceof RequestRefusedError && error.details.reason === reason;

/** One press of a dialog's button, or several with the same entries. */
export interface Attempt {
  readonly id: string;
  /** What staff call it, as the subject of a sentence. */
  readonly name: string;
  /** Set if it may send several writes. It says how to complete an attempt that was interrupted. */
  readonly rest?: string | undefined;
}

/**
 * A write that got no answer. Its outcome is `unknown` for now, or `untraceable` for good. It is
 * `repeatable` if that does not matter.
 */
export interface EarlierWrite extends Attempt {
  readonly sentAt: number;
  /** Whether its attempt had saved other writes before. */
  readonly isLater: boolean;
  readonly outcome: "saved" | "unsaved" | "unknown" | "untraceable" | "repeatable";
  readonly reply?: Reply<unknown>;
}

export const isToRepeat = ({ outcome }: EarlierWrite): boolean =>
  outcome === "unsaved" || outcome === "repeatable";

export function earlierWriteText({ name, sentAt, outcome, isLater, rest }: EarlierWrite): string {
  const inPart = rest && `It was saved, but perhaps only in part. ${rest}`;
  const findings = {
    saved: inPart ?? "It was saved, as it was entered then.",
    unsaved: (isLater && inPart) || "It was not saved.",
    unknown: "The office is asking what became of it, and saves nothing else until it knows.",
    repeatable: "It may be incomplete, so do it again. That does no harm.",
    untraceable: "The office cannot find out whether it was saved, so check that.",
  };
  return `${name} got no answer on ${formatDateTime(new Date(sentAt).toISOString())}. ${findings[outcome]}`;
}

/** Nothing was sent, because staff must first learn what became of an earlier write. */
export class EarlierWriteError extends Error {
  readonly earlier: EarlierWrite;

  constructor(earlier: EarlierWrite) {
    super("Nothing was sent. First read the notice at the top of the page.");
    this.earlier = earlier;
  }
}

/**
 * Sends an API request. `path` is relative to `/api/-/`. `body` is sent as JSON unless it is a `Blob`. A CSV export is
 * returned as a `Blob`. Rejects with `RequestRefusedError`.
 */
export type SendRequest = <Data>(method: string, path: string, body?: object) => Promise<Reply<Data>>;

export interface MarketApi {
  readonly request: SendRequest;
  /**
   * Sends `changes` as a PATCH, unless one of these fields is no longer as in `shown`. `read` returns the current
   * object, and by default gets `path`.
   */
  edit<Data extends object>(
    path: string,
    shown: Data,
    changes: object,
    read?: () => Promise<Data | undefined>,
  ): Promise<Data>;
  /**
   * Runs a dialog's `work`. If the same attempt has lost a reply before, that write is not saved twice. Rejects with
   * `EarlierWriteError` if another attempt has.
   */
  attempt<Result>(attempt: Attempt, work: () => Promise<Result>): Promise<Result>;
  /** Asks the market about the write that got no answer, if there is one. */
  findOut(): Promise<EarlierWrite | undefined>;
  /** Forgets that write, because staff have read what became of it. */
  dismiss(): void;
}

/**
 * Builds links to back office screens, and navigates between them. A `place` is a path with a query, such as
 * `/orders?customer=ann`.
 */
export interface OfficeNavigation {
  href(place: string): string;
  go(place: string): void;
  /** The address of the page that traces an order through the cluster. Only the console has that page. */
  trace?(order: number): string;
}

export interface Office extends OfficeNavigation, MarketApi {
  readonly caller: Api["Caller"];
  readonly query: URLSearchParams;
  /** The number of changes made from this page. Data hooks reload whenever it increases. */
  readonly changes: number;
  /** Set until an order's page shows the user's last change. A dialog opened before that would be refused. */
  readonly isReloading?: boolean;
  may(...scopes: readonly Scope[]): boolean;
  /** Shows a success message, and reloads all displayed data. */
  done(message: string): void;
  money(minor: number): string;
}

export const OfficeContext = createContext<Office | undefined>(undefined);

export const useOffice = (): Office => present(useContext(OfficeContext), "the office");

/** Appends query parameters to a path, and omits empty values. */
export function withQuery(
  path: string,
  values: Readonly<Record<string, string | number | null | undefined>>,
): string {
  const given = Object.entries(values).filter(([, value]) => (value ?? "") !== "");
  const query = given.map(([name, value]) => `${name}=${encodeURIComponent(`${value}`)}`).join("&");
  return query === "" ? path : `${path}?${query}`;
}

/** Like `useAsyncData`, but also reloads the data whenever the user changes something from this page. */
export function useReloadedOnChange<Data>(
  key: string,
  load: () => Promise<Data>,
  everyMs?: number,
): LoadState<Data> {
  const { changes } = useOffice();
  const loaded = useAsyncData(key, load, everyMs);
  const seen = useRef(changes);
  useEffect(() => {
    if (seen.current !== changes) loaded.reload();
    seen.current = changes;
  }, [changes]);
  return loaded;
}

export function useApiGet<Data>(path: string, everyMs?: number): LoadState<Data> {
  const { request } = useOffice();
  return useReloadedOnChange(path, async () => (await request<Data>("GET", path)).data, everyMs);
}

/** Reads a list, or one row as a list. A "not found" or "malformed" error counts as no rows. */
export const findRows = <Row>(request: SendRequest, path: string): Promise<readonly Row[]> =>
  request<Row | Row[]>("GET", path).then(
    ({ data }) => (Array.isArray(data) ? data : [data]),
    (error: unknown) => {
      if (error instanceof RequestRefusedError && /not-found$|^malformed$/.test(error.details.reason ?? ""))
        return [];
      throw error;
    },
  );

/** Requests all `paths` with `findRows`, and merges the results without duplicates. */
export async function findDistinctRows<Row>(
  request: SendRequest,
  paths: readonly string[],
  keyOf: (row: Row) => number,
): Promise<readonly Row[]> {
  const rows = (await Promise.all(paths.map((path) => findRows<Row>(request, path)))).flat();
  return [...new Map(rows.map((row) => [keyOf(row), row])).values()];
}

export function useFoundRows<Row>(
  paths: readonly string[],
  keyOf: (row: Row) => number,
): LoadState<readonly Row[]> {
  const { request } = useOffice();
  return useReloadedOnChange(paths.join(), () => findDistinctRows(request, paths, keyOf));
}

export interface PagedRows<Row> {
  readonly rows: readonly Row[];
  readonly next: string | number | undefined;
}

/**
 * Loads pages of a list until it has `wanted` rows, the list ends, or `requestsMax` is reached. The API can return a
 * short page even if more rows follow. `pathOf` builds each request's path from the previous page's `next` cursor.
 */
export function useApiList<Row>(
  pathOf: (next?: string | number) => string,
  wanted: number,
  everyMs?: number,
  requestsMax = 20,
): LoadState<PagedRows<Row>> {
  const { request } = useOffice();
  const load = async (): Promise<PagedRows<Row>> => {
    const rows: Row[] = [];
    for (let requests = 1, path = pathOf(); ; requests++) {
      if (path === "") return { rows, next: undefined }; // The caller has nothing to ask for.
      const { data, next } = await request<readonly Row[]>("GET", path);
      rows.push(...data);
      if (next === undefined || rows.length >= wanted || requests === requestsMax) return { rows, next };
      path = pathOf(next);
    }
  };
  return useReloadedOnChange(pathOf(), load, everyMs);
}
