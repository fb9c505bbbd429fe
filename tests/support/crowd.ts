import { Node, Pod } from '@kubelab/api';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';

const AT_ONCE = 16;
const WORKLOADS = 20;

export interface Crowd {
  /**
   * Changes the status of this many pods per second, as kubelets would, until the returned function is
   * called.
   */
  stir(podsPerSecond: number, among?: number): () => void;
  close(): void;
}

/**
 * Creates Ready nodes and pods that exist only as API objects, so a test can have more of them than the
 * machine could run. The controller managers must be stopped first, because the nodes have no Leases.
 */
export async function crowd(kubeconfig: string, nodes: number, pods: number): Promise<Crowd> {
  const client = createClient(await loadKubeconfig(kubeconfig, { userAgent: 'crowd' }), {
    clock: realClock,
    random: realRandom,
    log: silentLogger,
  });
  await atOnce(nodes, (i) => addNode(client, i));
  await atOnce(pods, (i) => addPod(client, i, nodes));
  return {
    stir(podsPerSecond, among = pods) {
      let next = 0;
      const timer = setInterval(() => {
        const i = next++ % among;
        const status = { conditions: [readyAt(new Date().toISOString().slice(0, 19) + 'Z')] };
        client
          .patch(Pod, nameOfPod(i), { status }, { type: 'merge', subresource: 'status' })
          .catch(() => undefined);
      }, 1000 / podsPerSecond);
      return () => clearInterval(timer);
    },
    close: () => client.close(),
  };
}

const nameOfPod = (i: number) => ({ namespace: 'default', name: `crowd-${i % WORKLOADS}-${i}` });
const readyAt = (lastTransitionTime: string) => ({
  type: 'Ready',
  status: 'True' as const,
  lastTransitionTime,
});

async function addNode(client: KubeClient, i: number): Promise<void> {
  const node = await client.create(Node, { metadata: { name: `crowd-${i + 1}` }, spec: {} });
  const status = { conditions: [readyAt(node.metadata.creationTimestamp ?? '')] };
  await client.patch(
    Node,
    { name: node.metadata.name },
    { status },
    { type: 'merge', subresource: 'status' },
  );
}

async function addPod(client: KubeClient, i: number, nodes: number): Promise<void> {
  const pod = await client.create(Pod, {
    metadata: { ...nameOfPod(i), labels: { app: `crowd-${i % WORKLOADS}` } },
    spec: { nodeName: `crowd-${(i % nodes) + 1}`, containers: [{ name: 'main', image: 'none:1' }] },
  });
  const { creationTimestamp } = pod.metadata;
  const status = { phase: 'Running', conditions: [readyAt(creationTimestamp ?? '')] };
  await client.patch(Pod, nameOfPod(i), { status }, { type: 'merge', subresource: 'status' });
}

async function atOnce(count: number, act: (i: number) => Promise<void>): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < count) await act(next++);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
}
