/**
 * Runs the services of a compose file with Podman. The file is parsed by calling `docker-compose config`. Its networks
 * and ports are ignored.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { root } from "../../scripts/check.ts";
import { present } from "../../src/lib/assert.ts";
import { registerCleanup, temporaryDirectory } from "../processes/market.test-support.ts";
import { type ContainerSpec, uniqueName } from "./container.ts";
import { podman, runForOutput } from "./podman.ts";

interface Mount {
  readonly type?: "volume" | "bind";
  readonly source: string;
  readonly target: string;
  readonly read_only?: boolean;
}

interface Service {
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly read_only: boolean;
  readonly tmpfs: readonly string[];
  readonly hostname?: string;
  readonly healthcheck?: { readonly test?: readonly string[] };
  readonly volumes?: readonly Mount[];
  readonly secrets?: readonly Mount[];
  readonly stop_grace_period: string;
}

interface ComposeConfig {
  readonly services: Readonly<Record<string, Service>>;
  readonly secrets?: Readonly<Record<string, { readonly file: string }>>;
  readonly volumes: Readonly<Record<string, { readonly external?: boolean }>>;
}

export class ComposeProject {
  /** A directory with a copy of the compose file. */
  readonly directory: string;
  readonly #config: ComposeConfig;
  readonly #volumeNamePrefix = uniqueName("");

  private constructor(directory: string, model: ComposeConfig) {
    this.directory = directory;
    this.#config = model;
  }

  /**
   * Loads the compose file deploy/`name`. `compose` is the docker-compose executable. Volumes are removed after the
   * test.
   */
  static async read(
    t: TestContext,
    compose: string,
    name: string,
    variables: NodeJS.ProcessEnv = {},
  ): Promise<ComposeProject> {
    const cwd = temporaryDirectory(t);
    cpSync(join(root, "deploy", name), join(cwd, name));
    const env = { ...process.env, ...variables };
    const model: ComposeConfig = JSON.parse(
      await runForOutput(compose, ["--file", name, "config", "--format=json"], { cwd, env }),
    );
    const project = new ComposeProject(cwd, model);
    registerCleanup(t, () => project.removeVolumes(Object.keys(model.volumes)));
    return project;
  }

  get serviceNames(): readonly string[] {
    return Object.keys(this.#config.services);
  }

  /** The volumes that `down --volumes` removes. */
  get ownVolumes(): readonly string[] {
    return Object.entries(this.#config.volumes).flatMap(([name, { external }]) => (external ? [] : [name]));
  }

  async removeVolumes(names: readonly string[]): Promise<void> {
    await podman("volume", "rm", "--force", ...names.map((name) => this.#volumeNamePrefix + name));
  }

  stopGraceSeconds(name: string): number {
    return Number.parseInt(this.#service(name).stop_grace_period, 10);
  }

  /** Converts a compose service to a container specification. `engine` is the etcd URL to use instead of the file's. */
  containerSpec(name: string, engine = ""): ContainerSpec {
    const {
      command,
      environment = {},
      read_only,
      tmpfs,
      volumes = [],
      secrets = [],
      hostname,
      healthcheck,
    } = this.#service(name);
    const volume = ({ type, source, target, read_only }: Mount): string =>
      `--volume=${type === "volume" ? this.#volumeNamePrefix : ""}${source}:${target}${read_only ? ":ro" : ""}`;
    const secret = ({ source, target }: Mount): string =>
      `--volume=${this.#config.secrets?.[source]?.file}:${target}:ro`;
    const local = (value: string): string => value.replace("etcd://etcd-1,etcd-2,etcd-3", engine);
    return {
      flags: [
        `--read-only=${read_only}`,
        ...(hostname ? [`--hostname=${hostname}`] : []),
        ...(healthcheck?.test ? [`--health-cmd=${JSON.stringify(healthcheck.test.slice(1))}`] : []),
        ...tmpfs.map((path) => `--tmpfs=${path}`),
        ...volumes.map(volume),
        ...secrets.map(secret),
      ],
      environment: Object.fromEntries(Object.entries(environment).map(([key, value]) => [key, local(value)])),
      words: command,
    };
  }

  #service(name: string): Service {
    return present(this.#config.services[name], `the service ${name}`);
  }
}
