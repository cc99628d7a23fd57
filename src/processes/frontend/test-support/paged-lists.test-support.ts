import assert from "node:assert/strict";
import type { World } from "./fake-world.test-support.ts";

interface Operation {
  readonly responses: Record<string, { content?: Record<string, { schema: { properties?: object } }> }>;
}

/** The paths of the OpenAPI document whose `GET` can answer with a `next`. */
export async function pagedPaths({ url }: World): Promise<string[]> {
  const { paths } = (await (await fetch(`${url}/openapi.json`)).json()) as {
    paths: Record<string, { get?: Operation }>;
  };
  const paged = Object.keys(paths).filter(
    (path) =>
      "next" in (paths[path]?.get?.responses[200]?.content?.["application/json"]?.schema.properties ?? {}),
  );
  assert.ok(paged.length >= 9, paged.join());
  return paged;
}
