/** The long runs that every release needs. Each part is one existing program, which passes if its exit code is 0. */
import { jobs } from "../../bench/aged/jobs.ts";
import { proveProgramsByGroup } from "../test-plan.ts";

/** For each part's name, the arguments of Node, separated by spaces. */
export type Parts = Readonly<Record<string, string>>;

const tortureMinutes = 10;

/** The aged market's jobs are divided, so that a part is quick to repeat. All three parts use the same markets. */
function agedParts(version: string): Parts {
  const copies = ["backup", "restore-backup", "rebuild"];
  const archive = ["full-copy", "restore-archive", "recover"];
  const reads = jobs.map(({ name }) => name).filter((name) => ![...copies, ...archive].includes(name));
  const command = (only: readonly string[]): string =>
    `bench/aged/run.ts --keep data-aged-${version} --only ${only.join(",")}`;
  return { "aged-reads": command(reads), "aged-copies": command(copies), "aged-archive": command(archive) };
}

export function evidenceParts(version: string): Parts {
  const ofProve = Object.entries(proveProgramsByGroup(tortureMinutes))
    .filter(([group]) => /^(torture|mutants-)/.test(group))
    // The part `simulator` already runs the code without a deliberate bug.
    .map(([group, [command]]) => [group, group === "torture" ? command : `${command} --control 0`]);
  return {
    peers: "bench/run.ts --plot docs/plots/ratios.svg",
    failover: "bench/failover/run.ts --profile",
    "host-failover": "bench/failover/run.ts --log etcd --log postgres --faults 10",
    experiments: "scripts/plots.ts",
    "long-sale": "bench/long-sale/run.ts --plot docs/plots/long-sale.svg",
    reads: "bench/reads/run.ts --keep data-reads --short",
    ...agedParts(version),
    "leader-kills": "test/proof/run.ts leader-kills --kills 200",
    // Without --from, the simulator draws its first seed, and prints it.
    simulator: "bin/bazaar.mjs sim --seeds 300 --seconds 30",
    ...Object.fromEntries(ofProve),
  };
}
