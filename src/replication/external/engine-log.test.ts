import { seededRandom } from "../../lib/random.ts";
import { describeLog } from "../log/conformance.test-support.ts";
import { openLogGroup } from "./log-group.test-support.ts";
import { MemoryEngine, type NetworkFaults } from "./memory-engine.test-support.ts";

function overMemory(faults?: NetworkFaults) {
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

describeLog("the engine log", () => openLogGroup(overMemory()));
const badNetwork = { random: seededRandom(7), delayMs: 5, loss: 0.05 };
describeLog("the engine log on a bad network", () => openLogGroup(overMemory(badNetwork)));
