import { dirname } from 'node:path';
import { must } from '@kubelab/component-base';
import { LABEL } from '../../packages/kubelet/src/core/names.ts';
import { CriClient } from '../../packages/kubelet/src/runtime/cri/client.ts';

/** The fields of a sandbox's configuration that differ from pod to pod. */
interface SandboxConfig {
  readonly linux: { readonly cgroupParent: string };
}

/** Creates copies of a running pod by calling the node's containerd directly through CRI. */
export class PodCopier {
  readonly #cri: CriClient;
  readonly #sandbox: SandboxConfig;
  readonly #container: object;
  readonly #sandboxIds: string[] = [];

  private constructor(cri: CriClient, sandbox: SandboxConfig, container: object) {
    this.#cri = cri;
    this.#sandbox = sandbox;
    this.#container = container;
  }

  /**
   * Creates a copier for a running pod that has one container. The sandbox and container configurations are
   * read from the containerd whose process id is `pid`.
   */
  static async of(pid: number, podName: string): Promise<PodCopier> {
    const cri = new CriClient(`unix:///proc/${pid}/root/run/containerd/containerd.sock`);
    const { containers } = await cri.call<{ containers: { id: string; podSandboxId: string }[] }>(
      'ListContainers',
      { filter: { labelSelector: { [LABEL.podName]: podName } } },
    );
    const { id: containerId, podSandboxId } = must(containers[0], `a container of ${podName}`);
    const configOf = async (rpc: string) => {
      const request = { containerId, podSandboxId, verbose: true };
      const { info } = await cri.call<{ info: { info: string } }>(rpc, request);
      return (JSON.parse(info.info, withCamelCase) as { config: SandboxConfig }).config;
    };
    return new PodCopier(cri, await configOf('PodSandboxStatus'), await configOf('ContainerStatus'));
  }

  /**
   * Starts one copy of the pod, using the three CRI calls that every pod needs. The copy has no labels, so
   * that the kubelet ignores it.
   */
  async start(name: string): Promise<void> {
    const { linux } = this.#sandbox;
    const sandboxConfig = {
      ...this.#sandbox,
      metadata: { name, namespace: 'default', uid: name },
      labels: {},
      logDirectory: `/var/log/copies/${name}`,
      linux: { ...linux, cgroupParent: `${dirname(linux.cgroupParent)}/${name}` },
    };
    const { podSandboxId } = await this.#cri.call<{ podSandboxId: string }>('RunPodSandbox', {
      config: sandboxConfig,
    });
    this.#sandboxIds.push(podSandboxId);
    const config = { ...this.#container, labels: {} };
    const made = await this.#cri.call<object>('CreateContainer', { podSandboxId, config, sandboxConfig });
    await this.#cri.call('StartContainer', made);
  }

  async removeAll(): Promise<void> {
    const remove = async (podSandboxId: string) => {
      await this.#cri.call('StopPodSandbox', { podSandboxId });
      await this.#cri.call('RemovePodSandbox', { podSandboxId });
    };
    await Promise.all(this.#sandboxIds.splice(0).map(remove));
  }

  close(): void {
    this.#cri.close();
  }
}

/**
 * A `JSON.parse` reviver that converts keys to camel case. containerd reports a configuration with the .proto
 * field names, but the CRI client expects camel case.
 */
function withCamelCase(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const camel = (name: string) => name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [camel(name), field]));
}
