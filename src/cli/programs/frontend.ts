/** The entry point of a front-end process. */
import { startFrontend } from "../../processes/frontend/main.ts";
import { runRole } from "./run-role.ts";

runRole("frontend", startFrontend);
