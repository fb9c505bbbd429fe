/** Explains how the host can reach a Service. Pure. */
import type { Service } from '@kubelab/api';
import { describeLab, type LabPlan, type PublishedPort, publishingOf } from '@kubelab/lab/plan';
import { addressOf, publishedFor } from './service-access.ts';
import { nameFlag } from './text.ts';

/**
 * `published` lists the Service's ports on localhost. It is undefined if the publisher is off or not running.
 */
export function describeReach(
  { metadata, spec }: Service,
  plan: LabPlan,
  published: readonly PublishedPort[] | undefined,
): string[] {
  const { ports = [], type } = spec;
  const { hasPodNetwork, managesMembers } = describeLab(plan);
  if (type === 'ExternalName' || ports.length === 0) return [];
  if (!hasPodNetwork) return ['It cannot be reached, because pods on hollow nodes run no containers.'];

  const lab = nameFlag(plan);
  const lines = ports.flatMap((port) => {
    const own = publishedFor(port, published);
    const which = ports.length > 1 ? ` for port ${port.port}` : '';
    const found = own.map(({ kind, hostPort, problem }) =>
      problem === undefined
        ? `${addressOf(port, 'localhost', hostPort)} (${kind}${which})`
        : `The ${kind} ${hostPort} is not published on localhost: ${problem}.`,
    );
    if (own.some(({ problem }) => problem === undefined)) return found;
    if ((port.protocol ?? 'TCP') !== 'TCP')
      return `Port ${port.port}/${port.protocol} is not on localhost, because only TCP ports are published.`;

    const object = `svc/${metadata.name}${ports.length > 1 ? `:${port.name ?? port.port}` : ''}`;
    const open = `kubelab open ${object} -n ${metadata.namespace}${lab}`;
    return managesMembers || port.nodePort === undefined
      ? [...found, `Run "${open}" to get an address${which}.`]
      : [
          `${addressOf(port, 'localhost', port.nodePort)} (node port${which}), if Docker runs directly on Linux and the port is free`,
          `Otherwise, run "${open}" to get an address${which}.`,
        ];
  });
  if (!managesMembers || (type !== 'NodePort' && type !== 'LoadBalancer')) return lines;

  const publishing = publishingOf(plan);
  const [wanted, kind] = type === 'NodePort' ? ['node-ports', 'node'] : ['all', 'load balancer'];
  if (publishing !== 'none' && published === undefined)
    return [...lines, `The lab's ports on localhost are closed. Run "kubelab start${lab}" to open them.`];
  if (publishing === 'all' || publishing === wanted) return lines;
  return [
    ...lines,
    `Run "kubelab up --publish-services ${wanted}${lab}" to publish ${kind} ports on localhost.`,
  ];
}
