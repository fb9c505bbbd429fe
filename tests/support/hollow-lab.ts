import { join } from 'node:path';
import { readFile } from 'node:fs/promises';
import { Deployment, getCondition, isPodReady, Lease, Node, Pod } from '@kubelab/api';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { TestLab } from './lab.ts';

const WAIT_MS = 60_000;

/** A hollow lab with the smallest control plane, and helpers for tests with many nodes. */
export class HollowLab extends TestLab {
  #client: KubeClient | undefined;

  async up(nodes: number, flags: readonly string[] = []): Promise<void> {
    await this.ok(['up', '--driver=hollow', `--nodes=${nodes}`, '--etcd=1', '--apiservers=1', ...flags]);
    const config = await loadKubeconfig(this.kubeconfig, { userAgent: 'test' });
    this.#client ??= createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  }

  get client(): KubeClient {
    if (this.#client === undefined) throw new Error('the lab is not up');
    return this.#client;
  }

  override async remove(): Promise<void> {
    this.#client?.close();
    await super.remove();
  }

  log(member: string): Promise<string> {
    return readFile(join(this.folder, 'logs', `${member}.log`), 'utf8');
  }

  async renewTime(name: string): Promise<string | undefined> {
    const { items } = await this.client.list(Lease, { namespace: 'kube-node-lease' });
    return items.find(({ metadata }) => metadata.name === name)?.spec.renewTime;
  }

  /** Resolves when the node has renewed its Lease once more. */
  async renews(name: string): Promise<void> {
    const before = await this.renewTime(name);
    await eventually(
      `${name} renews its Lease`,
      async () => (await this.renewTime(name)) !== before,
      WAIT_MS,
    );
  }

  async readyNodes(count: number): Promise<void> {
    const isReady = ({ status }: Node) => getCondition(status?.conditions, 'Ready')?.status === 'True';
    const areReady = async () => (await this.client.list(Node)).items.filter(isReady).length === count;
    await eventually(`${count} nodes are Ready`, areReady, WAIT_MS, 500);
  }

  async deploy(replicas: number): Promise<void> {
    const labels = { app: 'web' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'any' }] } };
    const spec = { replicas, selector: { matchLabels: labels }, template };
    await this.client.create(Deployment, { metadata: { name: 'web', namespace: 'default' }, spec });
  }

  /** Resolves with the ready pods once there are `count` of them, ignoring those on the nodes in `notOn`. */
  readyPods(count: number, notOn: readonly string[] = []): Promise<Pod[]> {
    const areReady = async () => {
      const { items } = await this.client.list(Pod, { namespace: 'default' });
      const ready = items.filter((pod) => isPodReady(pod) && !notOn.includes(pod.spec.nodeName ?? ''));
      return ready.length === count ? ready : undefined;
    };
    return eventually(`${count} pods are ready`, areReady, WAIT_MS, 500);
  }
}
