/** The description of a metric for Prometheus. */
export interface MetricFamily {
  readonly type: "counter" | "gauge" | "histogram";
  /** The names of its labels, besides `process` and `role`. */
  readonly labels?: readonly string[];
  readonly help: string;
}

/** Metric families, keyed by name. */
export type MetricFamilies = Readonly<Record<string, MetricFamily>>;
