import assert from "node:assert/strict";
import { test } from "node:test";
import { describeApi } from "../../src/api/openapi/openapi.ts";
import { featureApis } from "../../src/api/routes/index.ts";
import { type ApiDocument, hasRead, listApiReads } from "./api-reads.ts";
import { dailyReads } from "./report.ts";

const documentWith = (route: string, name: string, schema: object): ApiDocument => ({
  paths: { [route]: { get: { parameters: [{ name, in: "query", schema }] } } },
});

test("the benchmark has a value for every parameter of the API, and times the daily reads", () => {
  const document = describeApi(featureApis, { resource: "items" }) as unknown as ApiDocument;
  const reads = listApiReads(document);
  assert.deepEqual(
    reads.filter((read) => !hasRead(document, read)),
    [],
  );
  assert.deepEqual(
    dailyReads.filter((name) => !reads.includes(name.replace("GET ", ""))),
    [],
  );
});

test("a new route is timed with each choice, and one that cannot be filled in is an error", () => {
  const gifts = documentWith("/gifts", "wrap", { enum: ["red", "blue"] });
  assert.deepEqual(listApiReads(gifts), ["/gifts", "/gifts?wrap=red", "/gifts?wrap=blue"]);
  assert.equal(hasRead(gifts, "/gifts?ribbon=true"), false);
  assert.throws(() => listApiReads(documentWith("/gifts", "giver", { type: "string" })), /"\/gifts giver"/);
  assert.throws(() => listApiReads(documentWith("/gifts/{code}", "limit", {})), /\/gifts\/\{code\}/);
});
