/** The description of a metric for Prometheus. */
export interface Family {
  readonly type: "counter" | "gauge" | "histogram";
  readonly help: string;
}

/** Metric families, keyed by name. */
export type Families = Readonly<Record<string, Family>>;
