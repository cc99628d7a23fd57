/** NSwag generates a client in C# with the command in docs/client.md, and Shop.cs uses it. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { missingCondaProgram, provideCondaProgram } from "../../scripts/conda-tools.ts";
import { startMarket, succeed } from "../processes/market.test-support.ts";
import { root } from "../processes/terminal.test-support.ts";
import { installWithinMs, projectWith, writeFiles } from "./project.ts";

/** The client's only library comes with NSwag, so the build needs no package registry. */
const projectFiles = {
  "Shop.csproj": `<Project Sdk="Microsoft.NET.Sdk">
    <PropertyGroup>
      <OutputType>Exe</OutputType>
      <TargetFramework>net10.0</TargetFramework>
      <EnableDefaultItems>false</EnableDefaultItems>
    </PropertyGroup>
    <ItemGroup>
      <Compile Include="*.cs" />
      <Reference Include="node_modules/nswag/bin/binaries/Net100/Newtonsoft.Json.dll" />
    </ItemGroup>
  </Project>`,
  "nuget.config": "<configuration><packageSources><clear /></packageSources></configuration>",
  "Shop.cs": readFileSync(new URL("Shop.cs", import.meta.url), "utf8"),
};

test("a generated client in C# orders, and reads refusals and the large positions of a restored market", async (t) => {
  const dotnet = provideCondaProgram("dotnet");
  if (dotnet === undefined) return t.skip(missingCondaProgram("dotnet"));
  const project = await projectWith(t, "nswag@14.7.1");
  writeFiles(project, projectFiles);
  await succeed(await startMarket(t, { standalone: true }), "backup", join(project.directory, "backup"));
  await project.run(`node '${root}bin/bazaar.mjs' restore backup`);
  const { url } = await project.start(`exec node '${root}bin/bazaar.mjs' up --standalone --port 0`);

  const settings = `export PATH='${dirname(dotnet)}':"$PWD/node_modules/.bin:$PATH" DOTNET_CLI_HOME="$PWD" \
    DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=1 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1`;
  const run = (line: string): Promise<string> => project.run(`${settings}; ${line}`, installWithinMs);
  const [generate = ""] = /^nswag [^`]+/m.exec(readFileSync(join(root, "docs/client.md"), "utf8")) ?? [];
  await run(generate.replace("http://127.0.0.1:8000", url));
  await run("dotnet build --disable-build-servers --output built");
  assert.deepEqual((await run(`dotnet built/Shop.dll ${url}`)).trimEnd().split("\n"), [
    "order: 5397, once: True",
    "stock: 3, limit: 1",
    "confirmed: 5000001799",
    "insufficient-stock: 996",
    "batch: 5397, insufficient-stock",
    "orders: 3",
    "order-placed: 5397, over 32 bits: True",
  ]);
});
