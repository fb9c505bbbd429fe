import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ComponentContext } from '@kubelab/component-base';
import { servingCertificate } from '../certificates/serving.ts';
import { kubeletConfiguration } from '../config-file.ts';
import type { KubeletOptions } from '../context.ts';
import { isStaticPod } from '../core/static-pod.ts';
import { choiceOf, KEY_ALGORITHMS, type kubeletFlags } from '../flags.ts';
import type { Kubelet } from '../kubelet.ts';
import { logPlaces } from '../logs/removed-logs.ts';
import { Authorizer } from './authorizer.ts';
import { MetricsEndpoints } from './metrics/endpoints.ts';
import { startServer } from './server.ts';

const JOURNAL_SOCKET = '/run/systemd/journal/socket';

/**
 * Starts the kubelet's HTTPS server. If no serving certificate is configured, the server starts once the
 * cluster has issued one.
 */
export async function servePort(
  context: Required<ComponentContext<typeof kubeletFlags>> & KubeletOptions,
  { pods, volumes }: Kubelet,
): Promise<void> {
  const { clock, facts, fatal, flags, log, onStop, signal } = context;
  const { nodeName, size } = facts;
  const metrics = new MetricsEndpoints({
    ...context,
    nodeName,
    rootDir: flags['root-dir'],
    machine: { cpu: size.cpuMillis / 1000, memoryBytes: size.memoryBytes, cpuPeriodUs: size.cpuPeriodUs },
    startedAtMs: clock.now(),
    // A static pod's object never has a status, because the API server only has its mirror pod.
    pods: () =>
      pods.pods().map((pod) => {
        const status = isStaticPod(pod) ? pods.byUid.get(pod.metadata.uid)?.status : undefined;
        return status === undefined ? pod : { ...pod, status };
      }),
    volumeUsage: (pod) => volumes.usage(pod),
  });
  context.metrics.onScrape(facts.gates.collect);
  void metrics.run(signal);
  const issued = join(facts.certDir, 'kubelet-server-current.pem');
  const serve = async () => {
    const server = await startServer({
      ...context,
      metrics,
      checks: { log: () => log.isDropping?.() !== true, syncloop: () => pods.isRuntimeUp },
      configuration: kubeletConfiguration(flags, facts.quantities.capacity),
      // A hollow node has no journal of its own, and must not serve that of the machine.
      nodeLogs: { ...logPlaces(flags), hasJournal: !context.runtime.isHollow && existsSync(JOURNAL_SOCKET) },
      certFile: flags['tls-cert-file'] ?? issued,
      keyFile: flags['tls-private-key-file'] ?? issued,
      authorizer: new Authorizer({ ...context, nodeName }),
      checkpointDir: facts.gates.enabled('ContainerCheckpoint')
        ? join(flags['root-dir'], 'checkpoints')
        : undefined,
      pods: () => pods.pods(),
      find: (namespace, name) => pods.find(namespace, name),
      podIps: ({ metadata }) => pods.byUid.get(metadata.uid)?.podIps ?? [],
    });
    const close = () => server.close().closeAllConnections();
    if (signal.aborted) return close();
    onStop(close);
    log.info('kubelet started', { node: nodeName, address: flags.address, port: flags.port });
  };
  if (flags['tls-cert-file'] !== undefined) return serve();
  const keyAlgorithm = choiceOf(flags, 'server-certificate-key-algorithm', KEY_ALGORITHMS);
  // This is not awaited, because the cluster only issues the certificate after the kubelet has registered its
  // node.
  servingCertificate({ ...context, nodeName, keyAlgorithm, path: issued })
    .then(serve)
    .catch((err: unknown) => fatal("failed to serve the kubelet's port", err));
}
