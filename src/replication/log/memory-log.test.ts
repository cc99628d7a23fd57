import { replicaId } from "../../lib/units.ts";
import { describeLogConformance } from "./conformance.test-support.ts";
import { type MemoryLog, MemoryLogGroup } from "./memory-log.test-support.ts";

const replicaIds = [1, 2, 3].map(replicaId);

describeLogConformance("the memory log", async () => {
  const group = new MemoryLogGroup();
  const up = new Map(replicaIds.map((id) => [id, group.join(id)]));
  group.elect(replicaId(3));
  return {
    members: () => [...up.values()],
    leader: () => {
      let leader = [...up.values()].find((member) => member.leadership.leading);
      if (leader === undefined) {
        leader = [...up.values()].at(-1) as MemoryLog;
        group.elect(leader.id);
      }
      return leader;
    },
    crash: async (member) => {
      for (const [id, log] of up) if (log === member) up.delete(id);
      await member.close();
    },
    restart: async () => {
      for (const id of replicaIds) if (!up.has(id)) up.set(id, group.join(id));
    },
    close: async () => {
      for (const log of up.values()) await log.close();
    },
  };
});
