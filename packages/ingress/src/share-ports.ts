import { builtInContainer, isMirrorPod, isPodTerminal, MEMBERS_SCHEDULER, Pod } from '@kubelab/api';
import { errorMessage, type Timer } from '@kubelab/component-base';
import type { IngressDeps } from './deps.ts';
import type { OtherControllers } from './other-controllers.ts';
import type { IngressServer } from './server.ts';

/** How often to check for new routes and freed ports while the node has `hostNetwork` pods. */
const CHECK_MS = 1000;

/**
 * Makes the ingress controller give up its HTTP and HTTPS ports when `hostNetwork` pods on this node need
 * them. A port is released if such a pod declares it. A pod may also listen on a port without declaring it,
 * so if there are no Ingresses or Gateways, any `hostNetwork` pod causes both ports to be released. That last
 * rule does not apply to static pods, such as those of the control plane. A port that an installed ingress
 * controller uses on any node is released too.
 */
export function sharePorts(
  deps: IngressDeps,
  server: IngressServer,
  nodeName: string,
  others: Pick<OtherControllers, 'usesPort' | 'addListener'>,
): void {
  const { backends, clock, log, signal } = deps;
  const informers = deps.createInformers();
  const fieldSelector = `spec.nodeName=${nodeName},spec.hostNetwork=true,spec.schedulerName!=${MEMBERS_SCHEDULER}`;
  const pods = informers.filtered(Pod, { fieldSelector });
  let timer: Timer | undefined;
  let isBlocked = false;
  let updating = Promise.resolve();

  async function update(): Promise<void> {
    timer?.cancel();
    if (signal.aborted) return;
    const running = pods.list().filter((pod) => !isPodTerminal(pod) && builtInContainer(pod) === undefined);
    const declared = running
      .flatMap(({ spec }) => [...spec.containers, ...(spec.initContainers ?? [])])
      .flatMap(({ ports = [] }) => ports.filter(({ protocol = 'TCP' }) => protocol === 'TCP'));
    const isForPods = (port: number) =>
      others.usesPort(port) ||
      (running.some((pod) => !isMirrorPod(pod)) && !backends.isNeeded) ||
      declared.some((one) => one.containerPort === port);
    try {
      await server.leavePorts(isForPods);
      isBlocked = false;
      if (running.length === 0) return;
    } catch (error) {
      if (!isBlocked)
        log.warn('cannot serve Ingresses on a port that a hostNetwork pod uses', {
          err: errorMessage(error),
        });
      isBlocked = true;
    }
    timer = clock.setTimer(CHECK_MS, changed);
  }

  function changed(): void {
    updating = updating.then(update);
  }

  pods.addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
  others.addListener(changed);
  // A pod may have taken a port before the listener was added.
  changed();
  signal.addEventListener('abort', () => timer?.cancel());
  informers.start(signal);
}
