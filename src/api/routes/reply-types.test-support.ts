/**
 * Makes the compiler check orders, holds, items and the feed's changes against their schemas. Features cannot import the
 * API's schemas, so the objects that they build are compared here with the schemas' types. An error names the fields
 * that differ.
 */

import type { InferOutput } from "valibot";
import type { JournalChangeKind } from "../../app/schema.ts";
import type { holdForApi } from "../../features/holds/replies.ts";
import type { AnyChange, ChangeKind, RenderedChange } from "../../market/changes/change.ts";
import type { RawJson } from "../../market/changes/presentation.ts";
import type { itemForApi } from "../../market/changes/shown-item.ts";
import type { Attribution, stockMovementForApi } from "../http/pages/render-change-page.ts";
import type { actorReply } from "../http/schemas/actor-reply.ts";
import type { Entries, ValuesOf } from "../http/schemas/reader.ts";
import type { stockMovementsReply } from "../openapi/openapi.ts";
import type { holdReply } from "./holds/schemas.ts";
import type { featureApis } from "./index.ts";
import type { itemReply } from "./items/schemas.ts";
import type { orderWithWarnings } from "./orders/api.ts";
import type { orderReply, placedOrderReply } from "./orders/fields/schemas.ts";
import type { placedOrderWithWarnings } from "./orders/placing/placement-warnings.ts";

type Primitive = string | number | boolean | null | undefined;

/** The paths at which `Value` lacks a required field, has an undeclared one, or has another type than `Schema`. */
type Mismatches<Value, Schema, Path extends string> = unknown extends Schema
  ? never
  : Value extends RawJson
    ? Mismatches<number, Schema, Path>
    : Value extends Primitive
      ? Value extends Schema
        ? never
        : Path
      : Value extends readonly (infer Element)[]
        ? NonNullable<Schema> extends readonly (infer Declared)[]
          ? Mismatches<Element, Declared, Path>
          : Path
        : FieldMismatches<Value, NonNullable<Schema>, Path>;

type FieldOf<T, Name> = Name extends keyof T ? T[Name] : undefined;

type FieldMismatches<Value, Schema, Path extends string, Name = keyof Value | keyof Schema> = [
  Schema,
] extends [Primitive]
  ? Path
  : Name extends string
    ? Mismatches<FieldOf<Value, Name>, FieldOf<Schema, Name>, `${Path}.${Name}`>
    : never;

/** The type that a feature's API declares for a kind of change, or `never` if the feed does not have that kind. */
type DeclaredDetails<Kind extends string, Changes = (typeof featureApis)[number]["changes"]> =
  Changes extends Record<Kind, infer Fields extends Entries> ? ValuesOf<Fields> : never;

type ChangeMismatches<Show> = Show extends (
  change: infer Change extends AnyChange,
  ...rest: never[]
) => RenderedChange<infer Details>
  ? [DeclaredDetails<Change["kind"]>] extends [never]
    ? `${Change["kind"]}.${keyof Details & string}`
    : Mismatches<Details, DeclaredDetails<Change["kind"]>, Change["kind"]>
  : "not a kind of change";

/**
 * A component's name is optional in an item's row, because it is added only when the item is read. Holds share the row
 * type of an order's lines, but a line gets its sku and its units to ship only when it is sold.
 */
type Tolerated =
  `${string}item.uses.name` | `${string}hold.lines.${"sku" | "uses.sku" | "fulfilled" | "unfulfilled"}`;

type None<Paths extends Tolerated> = Paths;

export type CheckedReplies = [
  None<Mismatches<ReturnType<typeof orderWithWarnings>, InferOutput<typeof orderReply>, "order">>,
  None<
    Mismatches<ReturnType<typeof placedOrderWithWarnings>, InferOutput<typeof placedOrderReply>, "placed">
  >,
  None<Mismatches<ReturnType<typeof holdForApi>, InferOutput<typeof holdReply>, "hold">>,
  None<Mismatches<ReturnType<typeof itemForApi>, InferOutput<typeof itemReply>, "item">>,
  None<ChangeMismatches<JournalChangeKind["show"]>>,
  None<
    Mismatches<ReturnType<typeof stockMovementForApi>[], InferOutput<typeof stockMovementsReply>, "stock">
  >,
  None<Mismatches<NonNullable<Attribution["by"]>, InferOutput<typeof actorReply>, "by">>,
];

export type DetectedMistakes = [
  // @ts-expect-error: The field is not declared.
  None<Mismatches<{ lines: { id: 1; more: 1 }[] }, { lines?: { id: number }[] }, "">>,
  // @ts-expect-error: The field has another type.
  None<Mismatches<{ id: string }, { id?: number }, "">>,
  // @ts-expect-error: The change lacks its order.
  None<ChangeMismatches<ChangeKind<{ kind: "order-placed" }>["show"]>>,
];
