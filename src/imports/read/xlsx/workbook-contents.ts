/** Reads what the cells of all sheets of a workbook refer to: the shared strings, the formats and the settings. */
import { posix } from "node:path";
import { type CellFormat, parseCellFormat } from "./cell-format.ts";
import { type ReadPart, WorkbookRefusal, type XmlVisitor } from "./workbook-archive.ts";
import { workbookLimits } from "./workbook-limits.ts";

export interface SheetTab {
  readonly name: string;
  readonly isHidden: boolean;
}

export interface WorkbookContents {
  /** The sheets, keyed by their paths in the archive. */
  readonly sheets: ReadonlyMap<string, SheetTab>;
  /** The shared strings and the cell formats. A cell refers to each by its index. */
  readonly strings: readonly string[];
  readonly formats: readonly CellFormat[];
  /** Whether dates are stored as days since 1904, and not since 1900. */
  readonly countsFrom1904: boolean;
  /** Whether the workbook requests that all formulas be recalculated when it is opened. */
  readonly needsCalculation: boolean;
}

const decodeEscape = (_: string, hex: string): string => String.fromCharCode(Number(`0x${hex}`));

/**
 * Returns an XML visitor that calls `take` with the text of each `element`, such as a cell (`c`) or a shared string
 * (`si`). The text is in the child elements `t` and `v`. The element `is` begins an inline string, which discards any
 * text collected so far. Formulas and phonetic guides (`rPh`) are left out. Escapes such as `_x000D_` are decoded.
 */
export function elementValueVisitor(element: string, take: (value: string) => void): Required<XmlVisitor> {
  let [value, isValue, isPhonetic] = ["", false, false];
  return {
    open(name) {
      if (name === element || name === "is") value = "";
      if (name === "rPh") isPhonetic = true;
      isValue = (name === "t" || name === "v") && !isPhonetic;
    },
    text(text) {
      if (isValue) value += text;
      if (value.length > workbookLimits.tokenBytes)
        throw new WorkbookRefusal("The workbook has a text that is too long for a cell.");
    },
    close(name) {
      isValue = false;
      if (name === "rPh") isPhonetic = false;
      if (name === element) take(value.replace(/_x([\dA-Fa-f]{4})_/g, decodeEscape));
    },
  };
}

export const isTrue = (value: string | undefined): boolean => value === "1" || value === "true";

/** `pathsById` has the worksheets, and `pathsByType` the other parts. */
type Relations = Record<"pathsById" | "pathsByType", ReadonlyMap<string | undefined, string>>;

/** Reads the paths to which the part `source` refers. An empty `source` is the archive, which names its main part. */
async function readRelations(read: ReadPart, source: string): Promise<Relations> {
  const { dir, base } = posix.parse(source);
  const relationsPath = posix.join(dir, "_rels", `${base}.rels`);
  const [pathsById, pathsByType] = [new Map<string | undefined, string>(), new Map<string, string>()];
  await read(relationsPath, {
    open(_, attribute) {
      const path = posix.resolve("/", dir, attribute("Target") ?? "").slice(1);
      const type = posix.basename(attribute("Type") ?? "");
      if (type === "worksheet") pathsById.set(attribute("Id"), path);
      else pathsByType.set(type, path);
    },
  });
  return { pathsById, pathsByType };
}

export async function readWorkbookContents(read: ReadPart): Promise<WorkbookContents> {
  const workbookPath = (await readRelations(read, "")).pathsByType.get("officeDocument") ?? "xl/workbook.xml";
  const { pathsById, pathsByType } = await readRelations(read, workbookPath);
  const sheets = new Map<string, SheetTab>();
  let [isWorkbook, countsFrom1904, needsCalculation] = [false, false, false];
  await read(workbookPath, {
    open(name, attribute) {
      isWorkbook ||= name === "workbook";
      if (name === "workbookPr") countsFrom1904 ||= isTrue(attribute("date1904"));
      if (name === "calcPr") needsCalculation = isTrue(attribute("fullCalcOnLoad"));
      const path = name === "sheet" ? pathsById.get(attribute("id")) : undefined;
      const isHidden = (attribute("state") ?? "visible") !== "visible";
      if (path !== undefined) sheets.set(path, { name: attribute("name") ?? "", isHidden });
    },
  });
  if (!isWorkbook)
    throw new WorkbookRefusal(
      "The file is not an .xlsx workbook. It is another kind of ZIP file, such as .ods.",
    );
  const pathOf = (type: string): string => pathsByType.get(type) ?? `xl/${type}.xml`;
  const strings: string[] = [];
  const stringVisitor = elementValueVisitor("si", (text) => strings.push(text));
  await read(pathOf("sharedStrings"), stringVisitor);
  const formats = await readFormats(read, pathOf("styles"));
  return { sheets, strings, formats, countsFrom1904, needsCalculation };
}

/** Maximum length of a number format, as in Excel. */
const formatCharactersMax = 255;

/** Returns the number format of each cell style (`xf` in `cellXfs`). `numFmt` elements define the custom formats. */
async function readFormats(read: ReadPart, path: string): Promise<readonly CellFormat[]> {
  const codes = new Map<number, string | undefined>();
  const formats: CellFormat[] = [];
  let isInCellXfs = false;
  await read(path, {
    open(name, attribute) {
      const id = Number(attribute("numFmtId"));
      // `cellStyleXfs` has `xf` elements too, but cells do not refer to those.
      if (name.endsWith("Xfs")) isInCellXfs = name === "cellXfs";
      if (name === "numFmt") codes.set(id, attribute("formatCode")?.slice(0, formatCharactersMax));
      if (name === "xf" && isInCellXfs) formats.push(parseCellFormat(id, codes.get(id)));
    },
  });
  return formats;
}
