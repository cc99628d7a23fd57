import { replicaId } from "../../lib/units.ts";
import { describeLogConformance } from "../log/conformance.test-support.ts";
import { MemberGroup } from "./member.test-support.ts";

const replicaIds = [1, 2, 3].map(replicaId);

describeLogConformance("the embedded log", async () => {
  const group = await MemberGroup.bootstrap(replicaIds);
  return {
    members: () => group.logs,
    leader: () => group.leader,
    crash: async (member) => {
      for (const id of replicaIds) if (group.logOf(id) === member) await group.stop(id);
    },
    restart: async () => {
      for (const id of replicaIds) if (group.logOf(id) === undefined) await group.start(id);
    },
    close: () => group.close(),
  };
});
