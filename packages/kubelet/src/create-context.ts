import { Node } from '@kubelab/api';
import { createEventRecorder, createInformerFactory, type EventRecorder } from '@kubelab/client';
import { Metrics } from '@kubelab/component-base';
import type { KubeletContext, KubeletOptions } from './context.ts';
import { PodWorkerRegistry } from './core/pod-worker-registry.ts';
import { isStaticPod } from './core/static-pod.ts';
import { containerFieldPath, type PodEvent } from './core/types.ts';
import { LogFiles } from './logs/log-files.ts';
import { linkingLogs } from './logs/log-links.ts';
import { keepingLogs } from './logs/removed-logs.ts';
import { measuringCalls } from './runtime/measured-runtime.ts';

export function createContext(options: KubeletOptions): KubeletContext {
  const { client, clock, flags, log, random, metrics = new Metrics() } = options;
  const { nodeName } = options.facts;
  const informers = options.informers ?? createInformerFactory(client, { clock, log, random });
  // Watch other Nodes only if they are needed for pod routes, because the upstream API server lets a kubelet
  // read only its own Node.
  const nodes = flags['manage-network']
    ? informers.of(Node)
    : informers.filtered(Node, { fieldSelector: `metadata.name=${nodeName}` });
  const workers = new PodWorkerRegistry();
  const measured = measuringCalls(options.runtime, metrics, clock);
  const logFiles = new LogFiles({ ...options, runtime: measured, workers });
  const runtime = linkingLogs(
    keepingLogs({ ...options, runtime: logFiles.copyingLogs(), workers }),
    flags['pod-logs-dir'],
    log,
  );
  const recorder =
    options.events ??
    createEventRecorder(client, { component: 'kubelet', host: nodeName, clock, random, log });
  const reportsProgress = !runtime.isHollow || flags['hollow-progress'];
  const events: EventRecorder = {
    event(about, type, reason, message) {
      if (reportsProgress || type !== 'Normal') recorder.event(about, type, reason, message);
    },
  };
  const event: PodEvent = (pod, type, reason, message, container) => {
    const fieldPath = containerFieldPath(pod, container);
    // Also log the events of static pods, because the API is down if such a pod is its server or etcd.
    // `kubelab up` reads these lines.
    if (isStaticPod(pod))
      log[type === 'Normal' ? 'info' : 'warn'](message, {
        pod: pod.metadata.name,
        podUID: pod.metadata.uid,
        reason,
      });
    events.event({ apiVersion: 'v1', kind: 'Pod', metadata: pod.metadata, fieldPath }, type, reason, message);
  };
  const usesCniPlugin = !flags['manage-network'] && runtime.networkProblem !== undefined;
  return {
    ...options,
    nodeName,
    metrics,
    informers,
    nodes,
    workers,
    runtime,
    logFiles,
    reportsProgress,
    usesCniPlugin,
    events,
    event,
  };
}
