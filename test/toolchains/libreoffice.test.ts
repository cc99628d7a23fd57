/** Opens every export in LibreOffice Calc, with each separator that its import dialog offers. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { findProgram, installMissingTools } from "../../scripts/debian-tools.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { labelsPath, shopWithFormulas } from "../../src/imports/interpret/formula-shop.test-support.ts";

const calc = { debianPackage: "libreoffice-calc", isThere: () => findProgram("localc") !== undefined };
installMissingTools([calc]);
const skip = !calc.isThere() && "needs: apt-get install libreoffice-calc";

/** The separators as character codes, and the language that decides the decimal mark. */
const dialogChoices = [
  ["comma", "44", 1033],
  ["semicolon", "59", 1031],
  ["tab", "9", 1033],
  ["comma, semicolon and tab", "44/59/9", 1033],
] as const;

test(`LibreOffice computes nothing in any export (seed ${testSeed})`, { skip }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-calc-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const shop = await shopWithFormulas(t, testSeed, 150);
  const files = await shop.files();
  const texts = [...files.map(({ text }) => text), await shop.download(`${labelsPath}&raw=true`)];
  for (const [i, text] of texts.entries()) writeFileSync(join(directory, `${i}.csv`), text);
  const sheet = (i: number): string => readFileSync(join(directory, `${i}.fods`), "utf8");
  const formulas = (i: number): readonly string[] => sheet(i).match(/table:formula="[^"]*"/g) ?? [];

  for (const [name, separators, language] of dialogChoices)
    for (const trimsSpaces of [false, true])
      await t.test(`separated by ${name}${trimsSpaces ? ", with spaces trimmed" : ""}`, async () => {
        // 34 is the quotation mark, and 76 is UTF-8. The last option evaluates formulas.
        const options = `${separators},34,76,1,,${language},false,false,,,${trimsSpaces},,true`;
        const words = [
          `-env:UserInstallation=${pathToFileURL(join(directory, "profile"))}`,
          ...["--headless", `--infilter=Text - txt - csv (StarCalc):${options}`, "--convert-to", "fods"],
          ...texts.map((_, i) => `${i}.csv`),
        ];
        await promisify(execFile)("soffice", words, { cwd: directory });
        assert.notDeepEqual(formulas(files.length), [], "the texts as typed are computed");
        for (const [i, { path, separator }] of files.entries()) {
          assert.deepEqual(formulas(i), [], path);
          if (path.includes("payments") && separators === `${separator.charCodeAt(0)}`)
            assert.match(sheet(i), /office:value="-(1\.25|0\.07)"/, `${path} has refunds as numbers`);
        }
        for (const i of texts.keys()) rmSync(join(directory, `${i}.fods`));
      });
});
