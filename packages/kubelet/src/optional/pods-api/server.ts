/**
 * The gRPC service of the pods API. It shows each pod with the kubelet's own status, which may be newer than
 * the API server's.
 *
 * In Kubernetes: `PodsServer` in pkg/kubelet/apis/pods/server.go.
 */
import { encodeProtobuf } from '@kubelab/api/protobuf';
import { GrpcServer, loadProto, RpcError, type ServerStream, StatusCode } from '@kubelab/rpc';
import type { PodWorkerHandle, PodWorkerRegistry } from '../../core/pod-worker-registry.ts';

const POD = 'Pod';
const EVENT = { added: 1, modified: 2, deleted: 3, synced: 4 } as const;

type Watchers = Set<(podUid: string) => void>;
type Events = ServerStream<unknown, { readonly type: number; readonly pod?: Buffer }>;

export function podsServer(workers: PodWorkerRegistry, watchers: Watchers): GrpcServer {
  const all = () => {
    if (!workers.knowsAllPods) throw new RpcError(StatusCode.FAILED_PRECONDITION, 'Kubelet is initializing');
    return workers.byUid;
  };

  const server = new GrpcServer();
  server.addService(loadProto('kubelet-pods').service('v1alpha1.Pods'), {
    unary: {
      ListPods: () => ({ pods: [...all().values()].sort((a, b) => (a.uid < b.uid ? -1 : 1)).map(encoded) }),
      GetPod({ podUID }: { readonly podUID: string }) {
        const worker = all().get(podUID);
        if (worker === undefined)
          throw new RpcError(StatusCode.NOT_FOUND, `pod with UID ${podUID} not found`);
        return { pod: encoded(worker) };
      },
    },
    serverStream: { WatchPods: async (_, events: Events) => watch(all(), watchers, events) },
  });
  return server;
}

/** Sends all pods, and then their changes. A slow client skips states instead of filling a queue. */
async function watch(workers: PodWorkerRegistry['byUid'], watchers: Watchers, events: Events): Promise<void> {
  const sent = new Map<string, { readonly pod: Buffer; readonly metadata: object }>();
  function send(uid: string): void {
    const [worker, before] = [workers.get(uid), sent.get(uid)];
    if (worker === undefined) {
      if (before !== undefined)
        events.write({ type: EVENT.deleted, pod: encodeProtobuf(POD, { metadata: before.metadata }) });
      sent.delete(uid);
      return;
    }

    const pod = encoded(worker);
    if (before?.pod.equals(pod)) return;
    const { name, namespace } = worker.pod.metadata;
    sent.set(uid, { pod, metadata: { name, namespace, uid } });
    events.write({ type: before === undefined ? EVENT.added : EVENT.modified, pod });
  }

  for (const uid of [...workers.keys()].sort()) send(uid);
  events.write({ type: EVENT.synced });

  const changed = new Set<string>();
  let wake = () => {};
  const watcher = (uid: string) => {
    changed.add(uid);
    wake();
  };
  watchers.add(watcher);
  events.signal.addEventListener('abort', () => wake(), { once: true });
  try {
    while (!events.signal.aborted) {
      if (changed.size === 0) await new Promise<void>((resolve) => (wake = resolve));
      for (const uid of changed) send(uid);
      changed.clear();
      await events.drained();
    }
  } finally {
    watchers.delete(watcher);
  }
}

function encoded({ pod, status = { phase: 'Pending' } }: PodWorkerHandle): Buffer {
  return encodeProtobuf(POD, { ...pod, status });
}
