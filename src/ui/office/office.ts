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
    readonly problems?: readonly Finding[];
  };

  constructor(facts: RequestRefusedError["details"]) {
    super(userFacingErrorMessage(facts));
    this.details = facts;
  }
}

export const isRefusal = (error: unknown, reason: string): error is RequestRefusedError =>
  error instanceof RequestRefusedError && error.details.reason === reason;

/** A write was edited or entered anew after a lost reply, and its earlier form turns out to be saved. `data` is the reply to that. */
export class SavedEarlierError extends Error {
  readonly data: unknown;

  constructor(data: unknown) {
    super(
      "Your earlier attempt was saved after all, without your later edits. Close the dialog, and check it.",
    );
    this.data = data;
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
   * Call this when a dialog opens, to make its retries safe. A write with an unknown outcome is then repeated with the
   * same idempotency key, even if it was edited. Call the returned function when the dialog closes: after that, an
   * identical request counts as a new write, unless it places an order.
   */
  beginAttempt(): () => void;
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
export function useFoundRows<Row>(
  paths: readonly string[],
  keyOf: (row: Row) => number,
  everyMs?: number,
): LoadState<readonly Row[]> {
  const { request } = useOffice();
  const load = async (): Promise<readonly Row[]> => {
    const rows = (await Promise.all(paths.map((path) => findRows<Row>(request, path)))).flat();
    return [...new Map(rows.map((row) => [keyOf(row), row])).values()];
  };
  return useReloadedOnChange(paths.join(), load, everyMs);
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
