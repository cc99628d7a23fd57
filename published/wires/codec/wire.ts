/** The notation in which a system's routes and files are described. Each description serves both sender and receiver. */
import type { Refusal, Reply, Request } from "../../protocol/messages.ts";

/**
 * A JSON value or a text, in which `{name}` stands for a field of the message: see placeholders.ts. As a whole HTTP body,
 * a string is plain text.
 */
export type Template =
  string | number | boolean | null | Each | readonly Template[] | { readonly [key: string]: Template };

/** A list with one `element` for each of the message's items or orders. */
export class Each {
  readonly field: "items" | "orders";
  readonly element: Template;
  /**
   * A `dictionary` is an object whose keys count from 0. `columns` is what pandas makes of a data frame of orders: for
   * each key of `element`, a dictionary from the row's index to its value.
   */
  readonly form: "array" | "dictionary" | "columns";

  constructor(field: Each["field"], element: Template, form: Each["form"] = "array") {
    this.field = field;
    this.element = element;
    this.form = form;
  }
}

/** A refusal's meaning is its reason. `hit` is an item from the front-end's cache. */
export type Meaning = Exclude<Reply["kind"], "refused"> | Refusal["reason"] | "hit";

/** What a reply means, and how it looks. Of several with one meaning, we send the first, and understand all. */
export type RouteReply = readonly [meaning: Meaning, status: number | "{status}", body: Template];

export interface Route {
  readonly kind: Request["kind"];
  /** The method, the path and the query; in PyRO, the method's name. */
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
export const error = (code: RouteReply[1], message: string) => [code, { error: { code, message } }] as const;

/** A method of a PyRO object. `body` has its parameters, in their order. */
export interface Method extends Route {
  readonly body: Readonly<Record<string, Template>>;
  /** Whether it returns the tuple of status and body. Otherwise it returns the body, or raises it unless the status is 200. */
  readonly returnsStatus: boolean;
}

/** An object that a PyRO name server knows under `name`. */
export interface PyroInterface {
  readonly name: string;
  readonly methods: readonly Method[];
}

export interface FileLayout {
  /** The file's name at the server with this id. */
  readonly name: (id: number) => string;
  readonly header?: string;
  /** A text gives one line for each record. Anything else gives a JSON array. */
  readonly record: Template;
}

export type Role = "frontend" | "order" | "catalog";

export const byRole = <Value>(make: (role: Role) => Value): Readonly<Record<Role, Value>> => ({
  frontend: make("frontend"),
  order: make("order"),
  catalog: make("catalog"),
});

/** The HTTP routes that each tier serves to the other tiers. */
export type Routes = Readonly<Record<Role, readonly Route[]>>;

export interface Wire extends Routes {
  /** The front-end's routes for clients. */
  readonly clients: readonly Route[];
  /** The message of the 404 with which the front-end answers every other URL, if the system has one. */
  readonly wrongUrlMessage?: string;
  readonly pyro?: Readonly<Partial<Record<Role, PyroInterface>>>;
  /** The number of a new market's first order. */
  readonly firstNumber: number;
  /** Set if JSON lacks the spaces that Python writes after commas and colons. */
  readonly hasCompactJson?: true;
  readonly orderFile: FileLayout;
  /** Absent if the documents name no file. */
  readonly catalogFile?: FileLayout;
}
