/** The notation in which a system's routes and files are described. Each description serves both sender and receiver. */
import type { Refusal, Reply, Request } from "../../protocol/messages.ts";

/**
 * A JSON value or a text, in which `{name}` stands for a field of the message: see placeholders.ts. As a whole body, a
 * string is plain text.
 */
export type Template =
  | string
  | number
  | null
  | Each
  | readonly Template[]
  | { readonly [key: string]: Template };

/** A list with one `element` for each of the message's items or orders. */
export class Each {
  readonly field: "items" | "orders";
  readonly element: Template;
  /** A `dictionary` is a JSON object whose keys count from 0. */
  readonly form: "array" | "dictionary";

  constructor(field: Each["field"], element: Template, form: Each["form"] = "array") {
    this.field = field;
    this.element = element;
    this.form = form;
  }
}

/** What a reply means, and how it looks. Of several with one meaning, we send the first, and understand all. */
export type RouteReply = readonly [
  meaning: Exclude<Reply["kind"], "refused"> | Refusal["reason"],
  status: number,
  body: Template,
];

export interface Route {
  readonly kind: Request["kind"];
  /** The method, the path and the query. */
  readonly line: string;
  readonly body?: Template;
  readonly replies: readonly RouteReply[];
}

export const get = (kind: Route["kind"], url: string, replies: Route["replies"]): Route => ({
  kind,
  line: `GET ${url}`,
  replies,
});

export const post = (kind: Route["kind"], url: string, body: Template, replies: Route["replies"]): Route => ({
  kind,
  line: `POST ${url}`,
  body,
  replies,
});

/** The status and body of an error, in the form that the course prescribes. */
export const error = (code: number, message: string) => [code, { error: { code, message } }] as const;

export interface FileLayout {
  /** The file's name at the server with this id. */
  readonly name: (id: number) => string;
  readonly header?: string;
  /** A text gives one line for each record. Anything else gives a JSON array. */
  readonly record: Template;
}

export type Role = "frontend" | "order" | "catalog";

/** The routes that each tier serves to the other tiers. The front-end's routes for clients are in src/api/dialects. */
export type Routes = Readonly<Record<Role, readonly Route[]>>;

export interface Wire extends Routes {
  readonly orderFile: FileLayout;
  /** Absent if the documents name no file. */
  readonly catalogFile?: FileLayout;
}
