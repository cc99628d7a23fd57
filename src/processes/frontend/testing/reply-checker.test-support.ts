/**
 * Checks replies against the published OpenAPI document. Handlers write their JSON as text, so nothing else ties a reply
 * to its route's schema. The check is stricter than the document: it also rejects undeclared fields.
 */
import assert from "node:assert/strict";
import { Ajv2020 } from "ajv/dist/2020.js";
import { openApiJson } from "../../../api/openapi/openapi.ts";
import { featureApis } from "../../../api/routes/index.ts";
import { present } from "../../../lib/assert.ts";
import { operationalRoutes } from "../server/operations.ts";

interface DescribedOperation {
  readonly responses: Readonly<
    Record<number, { readonly content?: Readonly<Record<string, { readonly schema?: object }>> }>
  >;
}

interface Operation extends DescribedOperation {
  /** Such as `GET /orders/{number}`. */
  readonly name: string;
  readonly pattern: RegExp;
}

export interface ReceivedReply {
  readonly status: number;
  readonly headers: Headers | ReadonlyMap<string, string>;
  readonly body: string;
}

/** A `JSON.parse` reviver that closes object schemas, and lets references name the schemas that Ajv was given. */
function prepareSchema(key: string, value: unknown): unknown {
  if (key === "$ref") return `api${value}`;
  const isRecord = typeof value === "object" && value !== null && "properties" in value && "type" in value;
  return isRecord ? { additionalProperties: false, ...value } : value;
}

/** No route lists the status 500, which any of them sends after a programming error. */
const internalErrorResponse = {
  content: { "application/json": { schema: { $ref: "api#/components/schemas/Error" } } },
};

export class ReplyChecker {
  // Most schemas check only a few replies, so these options favour fast compilation.
  readonly #ajv = new Ajv2020({
    strict: false,
    validateFormats: false,
    validateSchema: false,
    meta: false,
    inlineRefs: false,
    code: { optimize: false },
  });
  readonly #operations: readonly Operation[];
  readonly #succeeded = new Set<string>();

  /** `resource` is the path segment of the market's items. */
  constructor(resource: string) {
    const document = openApiJson([...featureApis, { routes: operationalRoutes }], {
      resource,
      dialect: undefined,
    });
    const { paths, components } = JSON.parse(document, prepareSchema);
    // `GET /cluster` also passes on the supervisor's diagnostics. Declaring them would bind later versions to them.
    components.schemas.Cluster = JSON.parse(document).components.schemas.Cluster;
    this.#ajv.addSchema({ components }, "api");
    this.#operations = Object.entries<Record<string, DescribedOperation>>(paths)
      // A fixed path takes precedence over one with a parameter.
      .sort(([a], [b]) => Number(a.includes("{")) - Number(b.includes("{")))
      .flatMap(([path, methods]) =>
        Object.entries(methods).map(([method, { responses }]) => ({
          name: `${method.toUpperCase()} ${path}`,
          pattern: new RegExp(`^${method.toUpperCase()} (/api)?${path.replace(/{\w+}/, "[^/?]+")}(\\?|$)`),
          responses: { 500: internalErrorResponse, ...responses },
        })),
      );
  }

  /** Throws unless the reply's status, media type and JSON are as described. Ignores requests that match no route. */
  check(method: string, path: string, { status, headers, body }: ReceivedReply): void {
    const request = `${method} ${path}`;
    const operation = this.#operations.find(({ pattern }) => pattern.test(request));
    if (operation === undefined) return;
    const fail = (problem: string): never =>
      assert.fail(
        `${operation.name} answered ${status} against its OpenAPI description: ${problem}\n${body.slice(0, 1_000)}`,
      );
    const [type = ""] = (headers.get("content-type") ?? "").split(";");
    const response = operation.responses[status] ?? fail("the status is not declared");
    const { schema } = response.content?.[type] ?? fail(`${type} is not declared`);
    if (type === "application/json" && !this.#ajv.validate(present(schema, "a schema"), JSON.parse(body))) {
      const errors = this.#ajv.errors?.map(
        ({ instancePath, message, params }) =>
          `${instancePath} ${message} ${params.additionalProperty ?? ""}`,
      );
      fail([...new Set(errors)].join("; "));
    }
    if (status < 300) this.#succeeded.add(operation.name);
  }

  /** The operations of which no successful reply has been checked. */
  get uncheckedOperations(): readonly string[] {
    return this.#operations.map(({ name }) => name).filter((name) => !this.#succeeded.has(name));
  }
}
