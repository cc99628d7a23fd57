/** Columns with the quantity at one location, as exports write them: `quantity @ north`, `not for sale @ damaged`. */
import { restoreFormulas } from "../cells/formula-text.ts";

export interface FileLocation {
  readonly name: string;
  /**
   * Whether the location's stock is for sale. If the file does not say, a newly created location's stock is for sale.
   */
  readonly sells?: boolean;
}

export function formatLocationHeading({ name, sells }: FileLocation): string {
  return `${sells === false ? "not for sale" : "quantity"} @ ${name}`;
}

export function parseLocationHeading(heading: string): FileLocation | undefined {
  const [, aside, name] =
    /^(?:quantity|available|counted|on[ _]?hand|(not[ _]for[ _]sale))[ _]?@[ _]?(.+)$/is.exec(heading) ?? [];
  return name === undefined ? undefined : { name: restoreFormulas(name), ...(aside && { sells: false }) };
}
