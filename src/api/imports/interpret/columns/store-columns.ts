/** Columns with the quantity at one location, as exports write them: `quantity @ north`, `not for sale @ damaged`. */
import { restoreFormulas } from "../../cells/formula-text.ts";

export interface LocationInImportFile {
  readonly name: string;
  /**
   * Whether the stock at this location is for sale. If the file does not say, a newly created location defaults to
   * true.
   */
  readonly sells?: boolean;
}

export function formatLocationHeading({ name, sells }: LocationInImportFile): string {
  return `${sells === false ? "not for sale" : "quantity"} @ ${name}`;
}

export function parseLocationHeading(heading: string): LocationInImportFile | undefined {
  const [, aside, name] =
    /^(?:quantity|available|counted|on[ _]?hand|(not[ _]for[ _]sale))[ _]?@[ _]?(.+)$/is.exec(
      restoreFormulas(heading),
    ) ?? [];
  return name === undefined ? undefined : { name, ...(aside && { sells: false }) };
}
