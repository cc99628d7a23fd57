/**
 * Stands in for Kubernetes: runs the Helm chart's pods with Podman, using the rendered commands, variables, mounts,
 * user and hooks. Volumes are local directories, with the owner and mode that Kubernetes would set for `fsGroup`.
 */
import { chmodSync, chownSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { parseAllDocuments } from "yaml";
import { root } from "../../scripts/check.ts";
import { present } from "../../src/lib/assert.ts";
import { callOverHttps } from "../processes/https.test-support.ts";
import { Container, type ContainerSpec, runToCompletion, writeSecret } from "./container.ts";
import { runForOutput } from "./podman.ts";

export const chartDirectory = join(root, "deploy/chart");

type Probe = "startupProbe" | "livenessProbe" | "readinessProbe";

interface PodContainer extends Record<Probe, { readonly httpGet: { path: string; scheme: string } }> {
  readonly command?: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  readonly volumeMounts: readonly { name: string; mountPath: string; readOnly?: boolean }[];
  readonly securityContext: { readOnlyRootFilesystem: boolean; capabilities: { drop: readonly string[] } };
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
}

interface Volume {
  readonly name: string;
  readonly secret?: { readonly secretName: string };
  readonly configMap?: { readonly name: string };
  readonly persistentVolumeClaim?: { readonly claimName: string };
}

interface PodSpec {
  readonly initContainers?: readonly PodContainer[];
  readonly containers: readonly [PodContainer];
  readonly volumes: readonly Volume[];
  readonly securityContext: { runAsUser: number; runAsGroup: number; fsGroup: number };
  readonly terminationGracePeriodSeconds: number;
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec: {
    readonly template: { readonly spec: PodSpec };
    readonly selector?: object;
    readonly externalTrafficPolicy?: string;
  };
}

let usedPodIpCount = 1;

export class HelmRelease {
  readonly #name: string;
  readonly #namespace: string;
  readonly pod: PodSpec;
  readonly manifests: readonly Manifest[];

  private constructor(name: string, namespace: string, manifests: readonly Manifest[]) {
    this.#name = name;
    this.#namespace = namespace;
    this.manifests = manifests;
    const statefulSet = manifests.find(({ kind }) => kind === "StatefulSet");
    this.pod = present(statefulSet, "a StatefulSet").spec.template.spec;
  }

  /**
   * Renders and lints the chart. `namespace` is a directory with a folder for each Secret, ConfigMap and
   * PersistentVolumeClaim. Rejects with Helm's error message if the values are invalid.
   */
  static async render(helm: string, namespace: string, name: string, values: object): Promise<HelmRelease> {
    const file = join(namespace, "values.json");
    writeFileSync(file, JSON.stringify(values));
    const text = await runForOutput(helm, ["template", name, chartDirectory, "--values", file]);
    await runForOutput(helm, ["lint", "--strict", chartDirectory, "--values", file]);
    const manifests: readonly Manifest[] = parseAllDocuments(text).map((document) => document.toJS());
    for (const { metadata, data = {} } of manifests)
      for (const [key, value] of Object.entries(data))
        writeSecret(join(namespace, metadata.name, key), value);
    return new HelmRelease(name, namespace, manifests);
  }

  /** Runs a subcommand instead of `up` in the first pod's container. Resolves to its output. */
  runSubcommand(...words: readonly string[]): Promise<string> {
    return runToCompletion({ ...this.#containerSpec(this.pod.containers[0], 0), words });
  }

  /**
   * Runs the init containers of pod number `ordinal`, then starts its main container. Rejects if an init container
   * fails.
   */
  async start(t: TestContext, ordinal: number): Promise<Container> {
    for (const init of this.pod.initContainers ?? [])
      await runToCompletion(this.#containerSpec(init, ordinal));
    return await Container.start(t, this.#containerSpec(this.pod.containers[0], ordinal));
  }

  /** Stops and removes a pod as `kubectl delete pod` does. Resolves to the exit code. */
  async deletePod(pod: Container): Promise<number> {
    await pod.exec(...this.pod.containers[0].lifecycle.preStop.exec.command);
    const code = await pod.stop(this.pod.terminationGracePeriodSeconds);
    await pod.remove();
    return code;
  }

  deleteVolume(ordinal: number): void {
    rmSync(join(this.#namespace, `data-${this.#name}-${ordinal}`), { recursive: true });
  }

  async passesProbe(probe: Probe, { port }: Container): Promise<boolean> {
    const { path, scheme } = this.pod.containers[0][probe].httpGet;
    const url = `${scheme}://127.0.0.1:${port}${path}`;
    // A kubelet does not verify the certificate.
    const asked = scheme === "HTTPS" ? callOverHttps(url, { rejectUnauthorized: false }) : fetch(url);
    return (await asked.catch(() => undefined))?.status === 200;
  }

  #containerSpec(container: PodContainer, ordinal: number): ContainerSpec {
    const { command, args, env, volumeMounts, securityContext } = container;
    const { runAsUser, runAsGroup, fsGroup } = this.pod.securityContext;
    const pod = `${this.#name}-${ordinal}`;
    // Give the pod a new loopback IP address on every start, as Kubernetes gives a replaced pod a new IP.
    const fields = new Map([
      ["metadata.name", pod],
      ["status.podIP", `127.0.0.${++usedPodIpCount}`],
    ]);
    const variables = env.map(({ name, value, valueFrom }) => [
      name,
      present(value?.replaceAll("$$", "$") ?? fields.get(valueFrom?.fieldRef.fieldPath ?? ""), name),
    ]);
    return {
      flags: [
        `--user=${runAsUser}:${runAsGroup}`,
        `--group-add=${fsGroup}`,
        `--read-only=${securityContext.readOnlyRootFilesystem}`,
        `--cap-drop=${securityContext.capabilities.drop.join(",")}`,
        "--security-opt=no-new-privileges",
        ...(command === undefined ? [] : [`--entrypoint=${JSON.stringify(command)}`]),
        ...volumeMounts.map(
          ({ name, mountPath, readOnly }) =>
            `--volume=${this.#volumeDirectory(name, pod)}:${mountPath}${readOnly ? ":ro" : ""}`,
        ),
      ],
      environment: Object.fromEntries(variables),
      words: args,
    };
  }

  #volumeDirectory(name: string, pod: string): string {
    const { secret, configMap, persistentVolumeClaim } =
      this.pod.volumes.find((each) => each.name === name) ?? {};
    const given = secret?.secretName ?? configMap?.name;
    const path = join(this.#namespace, given ?? persistentVolumeClaim?.claimName ?? `${name}-${pod}`);
    if (given !== undefined || existsSync(path)) return path;
    mkdirSync(join(path, "lost+found"), { recursive: true, mode: 0o700 });
    chownSync(path, 0, this.pod.securityContext.fsGroup);
    chmodSync(path, 0o2775);
    return path;
  }
}
