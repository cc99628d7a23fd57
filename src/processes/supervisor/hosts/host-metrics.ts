/** The metrics of the other hosts' processes, and this supervisor's own about the hosts and the engine. */
import type { ProcessMetrics, Sample } from "../../../protocol/metrics.ts";
import type { KnownHost } from "./host-registry.ts";

/**
 * `answers` contains the metrics of each responding host, keyed by its name. A silent host keeps its series, with the
 * value 0, because no alert fires for a series that has vanished.
 */
export function hostMetrics(
  self: string,
  others: readonly KnownHost[],
  answers: ReadonlyMap<string, readonly ProcessMetrics[]>,
  isEngineFailing: boolean,
): readonly ProcessMetrics[] {
  const samples: Sample[] = [
    { name: "bazaar_engine_failing", value: Number(isEngineFailing) },
    { name: "bazaar_host_up", labels: { host: self }, value: 1 },
  ];
  const processes: ProcessMetrics[] = [];
  for (const { record, clockOffsetMs } of others) {
    const labels = { host: record.name };
    const answer = answers.get(record.name);
    samples.push({ name: "bazaar_host_up", labels, value: Number(answer !== undefined) });
    if (clockOffsetMs !== undefined)
      samples.push({
        name: "bazaar_host_clock_offset_seconds",
        labels,
        value: Math.round(clockOffsetMs / 1_000),
      });
    const down = record.orders.map(({ name }): ProcessMetrics => {
      return { process: name, role: "order", samples: [{ name: "bazaar_process_up", value: 0 }] };
    });
    processes.push(...(answer ?? down));
  }
  return [...processes, { process: "supervisor", role: "supervisor", samples }];
}
