/** Serializes plain data with decimals that have more digits than a double. Node 20 lacks `JSON.rawJSON`. */

class LongDecimalError extends Error {}

/** A JSON number that `toJson` writes digit by digit. */
export class LongDecimal {
  readonly digits: string;

  constructor(digits: string) {
    this.digits = digits;
  }

  /** Stops `JSON.stringify`, which cannot write the number. */
  toJSON(): never {
    throw new LongDecimalError(`JSON.stringify cannot write ${this.digits} exactly; use toJson`);
  }
}

/** Like `JSON.stringify`, and as fast unless the value contains a `LongDecimal`. */
export function toJson(value: object): string {
  if (value instanceof LongDecimal) return value.digits;
  try {
    return JSON.stringify(value);
  } catch (error) {
    if (!(error instanceof LongDecimalError)) throw error;
    if (Array.isArray(value)) return `[${value.map((element) => toJson(element ?? null)).join()}]`;
    const fields = Object.entries(value).filter(([, field]) => field !== undefined);
    return `{${fields.map(([name, field]) => `${JSON.stringify(name)}:${toJson(field)}`).join()}}`;
  }
}
