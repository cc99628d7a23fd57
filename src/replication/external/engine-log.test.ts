import { seededRandom } from "../../lib/random.ts";
import { describeLogConformance } from "../log/conformance.test-support.ts";
import { openLogGroup } from "./log-group.test-support.ts";
import { MemoryEngine, type NetworkFaults } from "./memory-engine.test-support.ts";

function memoryEngineConnector(faults?: NetworkFaults) {
  const shared = new MemoryEngine();
  return () => {
    const connection = shared.connect(faults);
    return {
      engine: connection,
      cut: () => {
        connection.isCut = true;
      },
    };
  };
}

describeLogConformance("the engine log", () => openLogGroup(memoryEngineConnector()));
const badNetwork = { random: seededRandom(7), delayMs: 5, loss: 0.05 };
describeLogConformance("the engine log on a bad network", () =>
  openLogGroup(memoryEngineConnector(badNetwork)),
);
