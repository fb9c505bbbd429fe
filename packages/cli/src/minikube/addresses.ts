/** Finds the addresses at which this machine reaches a lab's nodes and Services. */
import { setTimeout as delay } from 'node:timers/promises';
import { Node, Pod, Service } from '@kubelab/api';
import type { OpenLab } from '@kubelab/lab';
import { adminClient } from '../cluster/clients.ts';
import { isNetworkHidden } from '../cluster/direct-access.ts';
import { publishedPorts } from '../operations/publish.ts';
import { fillIn } from './core/output.ts';
import { nodeOf } from './profiles.ts';

export const LOOPBACK = '127.0.0.1';

/** Returns each node's address by its name. */
export async function nodeAddresses(lab: OpenLab): Promise<Map<string, string>> {
  using client = await adminClient(lab);
  const { items } = await client.list(Node);
  return new Map(
    items.map(({ metadata, status }) => [
      metadata.name,
      status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '',
    ]),
  );
}

/**
 * Returns the node's address, or loopback if this machine has no route to it. A test connection could not
 * tell, because it would take the default route, where a VPN or a proxy may accept it.
 */
export async function reachableAddress(lab: OpenLab, node?: string): Promise<string> {
  const { name } = nodeOf(lab, node);
  if (await isNetworkHidden(lab)) return LOOPBACK;

  const address = (await nodeAddresses(lab)).get(name);
  if (!address) throw new Error(`the node ${name} has no address yet`);
  return address;
}

/** Waits until a pod that matches the selector is running, and reports whether there is one. */
export async function hasRunningPod(lab: OpenLab, namespace: string, labelSelector: string, waitMs: number) {
  using client = await adminClient(lab);
  for (const startMs = performance.now(); ; await delay(200)) {
    const { items } = await client.list(Pod, { namespace, labelSelector });
    if (items.some(({ status }) => status?.phase === 'Running')) return true;
    if (performance.now() - startMs >= waitMs) return false;
  }
}

/**
 * Returns the Services of a namespace, or of all, with one URL for each node port that this machine can
 * reach.
 */
export async function serviceUrls(
  lab: OpenLab,
  namespace: string | undefined,
  format = 'http://{{.IP}}:{{.Port}}',
) {
  using client = await adminClient(lab);
  const { items } = await client.list(Service, { namespace });
  const host = await reachableAddress(lab);
  const published = host === LOOPBACK ? ((await publishedPorts(lab)) ?? []) : undefined;
  const isOpen = (port: number) =>
    published?.some(({ hostPort, problem }) => hostPort === port && !problem) ?? true;

  return items.map(({ metadata, spec }) => ({
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    selector: Object.entries(spec.selector ?? {})
      .map((pair) => pair.join('='))
      .join(','),
    ports: (spec.ports ?? []).flatMap(({ name = '', port, nodePort }) => {
      if (!nodePort || !isOpen(nodePort)) return [];
      const url = fillIn(format, { IP: host.includes(':') ? `[${host}]` : host, Port: nodePort, Name: name });
      return [{ target: name ? `${name}/${port}` : String(port), url }];
    }),
  }));
}
