/** Lints the OpenAPI document with the library of `redocly lint`, which, unlike that command, sends no telemetry. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openApiJson } from "../../src/api/openapi/openapi.ts";
import { featureApis } from "../../src/api/routes/index.ts";
import { operationalRoutes } from "../../src/processes/frontend/server/operations.ts";
import { createProjectWith, writeFiles } from "./project.ts";

const lintSource = `
import { createConfig, lint } from "@redocly/openapi-core";

const config = await createConfig({ extends: ["recommended"] });
for (const { severity, ruleId, location } of await lint({ ref: "openapi.json", config }))
  console.log(severity, ruleId, location[0].pointer);
`;

/** Redocly does not see that a field which these constraints name is defined by the object around them. */
const falseWarning = /^warn no-required-schema-properties-undefined \S+\/(not|dependentSchemas)\/.*\n/gm;

test("the OpenAPI document passes Redocly's recommended rules", async (t) => {
  const project = await createProjectWith(t, "@redocly/openapi-core@2.94.0");
  const document = openApiJson([...featureApis, { routes: operationalRoutes }], { resource: "stocks" });
  writeFiles(project, { "lint.mjs": lintSource, "openapi.json": document });
  assert.equal((await project.run("node lint.mjs")).replace(falseWarning, ""), "");
});
