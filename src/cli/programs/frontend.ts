/** The program of a front-end. */
import { startFrontend } from "../../processes/frontend/main.ts";
import { runRole } from "./run-role.ts";

runRole("frontend", startFrontend);
