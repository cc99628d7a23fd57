/** The description of a metric for Prometheus. */
export interface Family {
  readonly type: "counter" | "gauge" | "histogram";
  readonly help: string;
}

/** By their names. */
export type Families = Readonly<Record<string, Family>>;
