/** The host ports that a pod uses, and conflicts between the host ports of two pods. */
import type { Pod } from '../generated/kinds.ts';
import type { DeepReadonly } from './deep-readonly.ts';

export interface HostPort {
  readonly ip: string;
  readonly protocol: string;
  readonly port: number;
}

const ANY_IP = '0.0.0.0';

/**
 * Returns the host ports of containers and sidecars. For hostNetwork pods, defaulting has already copied each
 * containerPort to hostPort.
 */
export function hostPortsOf({ spec }: DeepReadonly<Pick<Pod, 'spec'>>): HostPort[] {
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return [...spec.containers, ...sidecars]
    .flatMap(({ ports }) => ports ?? [])
    .filter(({ hostPort = 0 }) => hostPort > 0)
    .map(({ hostIP, protocol = 'TCP', hostPort = 0 }) => ({
      ip: hostIP || ANY_IP,
      protocol,
      port: hostPort,
    }));
}

/**
 * Reports whether a wanted host port conflicts with one that is taken: same port, protocol and host IP. An
 * unset host IP matches every address.
 */
export function hostPortsClash(wanted: readonly HostPort[], taken: readonly HostPort[]): boolean {
  return taken.some((a) =>
    wanted.some(
      (b) =>
        a.port === b.port &&
        a.protocol === b.protocol &&
        (a.ip === b.ip || a.ip === ANY_IP || b.ip === ANY_IP),
    ),
  );
}
