/**
 * An example of a custom scheduler: pods with `schedulerName: mine` are bound to the ready node with the
 * fewest pods.
 */
import { isNodeReady, isPodActive, Node, objectKey, Pod } from '@kubelab/api';
import { createLogger, realClock, realRandom } from '@kubelab/component-base';
import * as kube from '../index.ts'; // in other projects: '@kubelab/client'

const NAME = 'mine';

export function secondScheduler({ client, informers, events }: kube.ControllerDeps): kube.ControllerSpec {
  const nodes = informers.of(Node);
  const pods = informers.of(Pod);
  /**
   * The node that each pod is bound to. This includes bindings that this scheduler has made but has not yet
   * seen in its watch.
   */
  const places = new Map<kube.ObjectKey, string | undefined>();
  const see = (pod: kube.DeepReadonly<Pod>) =>
    isPodActive(pod) ? places.set(objectKey(pod), pod.spec.nodeName) : places.delete(objectKey(pod));
  return {
    name: NAME,
    workers: 1, // One pod at a time, so that each decision takes the previous binding into account.
    watch(enqueue) {
      pods.addHandler({
        onAdd: see,
        onUpdate: (_old, pod) => see(pod),
        onDelete: (pod) => places.delete(objectKey(pod)),
      });
      pods.addHandler({ onAdd: (pod) => pod.spec.schedulerName === NAME && enqueue(objectKey(pod)) });
    },
    async reconcile(key) {
      const pod = pods.get(key);
      if (pod === undefined || places.get(key) !== undefined) return kube.done;
      const count = (node: string) => [...places.values()].filter((place) => place === node).length;
      const [node] = nodes
        .list()
        .filter((one) => one.spec.unschedulable !== true && isNodeReady(one))
        .map(({ metadata }) => metadata.name)
        .toSorted((a, b) => count(a) - count(b));
      if (node === undefined) return { requeueAfterMs: 1_000 };
      const { name, namespace, uid } = pod.metadata;
      const target = { apiVersion: 'v1', kind: 'Node', name: node };
      await client.createSubresource(Pod, { name, namespace }, 'binding', {
        metadata: { name, uid },
        target,
      });
      places.set(key, node);
      events.event(pod, 'Normal', 'Scheduled', `Successfully assigned ${key} to ${node}`);
      return kube.done;
    },
  };
}

if (import.meta.main) {
  const deps = { clock: realClock, random: realRandom, log: createLogger(NAME) };
  const config = await kube.loadKubeconfig(process.env.KUBECONFIG ?? '', { userAgent: NAME });
  const client = kube.createClient(config, deps);
  const informers = kube.createInformerFactory(client, deps);
  const events = kube.createEventRecorder(client, { component: NAME, ...deps });
  const controller = kube.createController(secondScheduler({ client, informers, events, ...deps }), deps);
  await kube.runControllers([controller], informers, new AbortController().signal);
}
