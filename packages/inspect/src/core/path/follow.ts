/**
 * Predicts the path of a request, for `kubelab why --to` and the dashboard. It only reads, and sends nothing
 * to an application.
 */
import type { IngressClass, Pod } from '@kubelab/api';
import { isBuiltInClass, webPortsOf } from '@kubelab/api/addons';
import { isNodeReady } from '@kubelab/api/conditions';
import { isMemberPod, isPodReady, isPodTerminal } from '@kubelab/api/pods';
import { DEFAULT_CLUSTER_DOMAIN } from '@kubelab/component-base/default-networks';
import { errorMessage } from '@kubelab/component-base/errors';
import { ipFamilyOf, parseIp } from '@kubelab/component-base/ip';
import { plainText } from '../plain-text.ts';
import type { Cause } from '../why/causes.ts';
import type { Change } from '../why/changes.ts';
import { sanitizedSteps, stepLines } from '../why/explain.ts';
import { nameOf } from '../why/facts.ts';
import { remembering } from '../why/gather.ts';
import { INGRESS_CLASSES, PODS, pathOf, type Read } from '../why/kinds.ts';
import { ipsOf, keyOf, type PathOptions, readCluster, type Trip, urlWith } from './cluster.ts';
import { connect } from './connect.ts';
import { withDiagnosis } from './listeners.ts';
import { type Resolution, resolveInPod, serviceNamed } from './names.ts';
import { isLoopback } from './sockets.ts';
import {
  alwaysFails,
  doubtIn,
  failed,
  failureIn,
  passed,
  type PathStep,
  type Step,
  unsure,
  worstOf,
} from './steps.ts';

export type { PathOptions, PathStep };

export interface PathRequest extends PathOptions {
  /** The client pod. Without it, the client is outside the cluster. */
  readonly from?: { readonly namespace: string; readonly name: string } | undefined;
  readonly to: string;
  /** The address to which an outside client connects, in place of the URL's host. */
  readonly via?: string | undefined;
}

export interface RequestPath {
  readonly outcome: 'healthy' | 'problem' | 'unknown';
  readonly summary: string;
  /**
   * If the request can take several ways, these are the steps of the worst. They end at the first that fails.
   */
  readonly steps: readonly PathStep[];
  readonly cause: Cause | undefined;
  /** True if only some connection attempts are known to fail. */
  readonly isPartial: boolean;
  readonly next: string | undefined;
  readonly changes?: readonly Change[] | undefined;
  readonly unread: readonly string[];
  /** What can still make the request fail, if no step does. */
  readonly unchecked?: string | undefined;
}

const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

/** Parses a URL or `HOST:PORT`, and drops its credentials. Throws if it has no host or no port. */
export function parseDestination(text: string) {
  const service = /^(?:svc|services?)\/([\w.:-]+)$/.exec(text)?.[1];
  if (service !== undefined) throw new Error(`name a Service with a URL, such as http://${service}`);
  const url = URL.parse(/^[\w+.-]+:\/\//.test(text) ? text.replace(/^ws(?=s?:)/, 'http') : `http://${text}`);
  const port = Number(url?.port || DEFAULT_PORTS[url?.protocol ?? '']);
  if (url === null || url.hostname === '' || !(port > 0) || url.protocol === 'sctp:')
    throw new Error('the destination must be a URL such as http://api/path, tcp://db:5432 or udp://logs:514');
  url.username = url.password = '';
  return { url, port, host: url.hostname.toLowerCase().replace(/^\[|\]$/g, '') };
}

/**
 * Rejects only if the URL is invalid or the client pod cannot be read. Other failures are listed in `unread`.
 */
export async function followRequest(source: Read, request: PathRequest, nowMs: number): Promise<RequestPath> {
  const { url, host, port } = parseDestination(request.to);
  const read = remembering(source);
  const { from } = request;
  const pod = from && (await read<Pod>(`${pathOf(PODS, from.namespace)}/${encodeURIComponent(from.name)}`));
  if (from !== undefined && pod === undefined)
    throw new Error(`Pod ${from.namespace}/${from.name} not found`);
  const unread = new Set<string>();
  const note = (error: unknown) => void unread.add(errorMessage(error));
  const follow = async () => {
    const cluster = await readCluster(read);
    const client = pod && (cluster.pods.find((one) => keyOf(one) === keyOf(pod)) ?? pod);
    const node = cluster.nodeNamed(client?.spec.nodeName);
    const asked = [node ?? [], cluster.nodes].flat().find(isNodeReady);
    const config =
      asked &&
      (await read<{ kubeletconfig?: { clusterDomain?: string; clusterDNS?: string[] } }>(
        `/api/v1/nodes/${nameOf(asked)}/proxy/configz`,
      ).catch(note));
    const clusterDomain = config?.kubeletconfig?.clusterDomain || DEFAULT_CLUSTER_DOMAIN;
    const protocol = url.protocol === 'udp:' ? 'UDP' : 'TCP';
    const trip: Trip = { ...request, ...cluster, nowMs, unread, clusterDomain, url, protocol, client, node };
    if (client === undefined) return fromOutside(trip, request.via ?? host, port);
    if (isMemberPod(client))
      return [unsure('Client', `${nameOf(client)} represents a process of the lab, not a real pod.`)];
    if (node === undefined || ipsOf(client).length === 0 || isPodTerminal(client))
      return [
        await withDiagnosis(
          trip,
          PODS,
          client,
          failed('Client', 'client', `${nameOf(client)} is not running.`, 'Ask about a running pod.'),
        ),
      ];
    const steps = isNodeReady(node)
      ? []
      : [unsure('Client', `${nameOf(node)}, the client's node, is not Ready.`)];
    const found =
      parseIp(host) === undefined
        ? await resolveInPod(trip, client, host, config?.kubeletconfig?.clusterDNS)
        : { steps: [], addresses: [host] };
    return [...steps, ...found.steps, ...(await toAddresses(trip, found, port))];
  };
  const path = summarize((await follow().catch(note)) ?? [], [...unread]);
  const issuer = path.steps.some(({ name }) => name === 'Route')
    ? "the certificate's issuer"
    : "the server's certificate";
  const unchecked = `the application's answer${url.protocol === 'https:' ? `, and ${issuer}` : ''}`;
  return path.outcome === 'healthy' ? { ...path, unchecked } : path;
}

async function toAddresses(
  trip: Trip,
  { addresses = [], name = '' }: Resolution,
  port: number,
): Promise<Step[]> {
  const families = await Promise.all(
    [...Map.groupBy(addresses, ipFamilyOf).values()].map((all) =>
      worstOf(all, (address) => connect(trip, { address, port })),
    ),
  );
  // Clients try the other IP family if one fails.
  const steps =
    families.find((one) => failureIn(one) === undefined) ??
    families.find((one) => !alwaysFails(one)) ??
    families[0] ??
    [];
  const service = serviceNamed(trip, name);
  if (service?.spec.clusterIP !== 'None' || !alwaysFails(steps)) return steps;
  const mapped = service.spec.ports?.find((one) => one.port === port && one.protocol === trip.protocol);
  const target =
    mapped &&
    trip
      .slices(keyOf(service))
      .flatMap(({ ports }) => ports ?? [])
      .find((one) => (one.name ?? '') === (mapped.name ?? ''))?.port;
  if (target === undefined || target === port) return steps;
  const text =
    `Service ${keyOf(service)} is headless, so clients connect directly to its pods, ` +
    `and port ${port} is not translated to ${target}.`;
  return [failed('Service', 'headless-port', text, `Use ${urlWith(trip, { port: String(target) })}.`)];
}

/**
 * Returns the Ready nodes on which a pod uses the port in place of the built-in ingress controller, or
 * undefined if that controller still listens on it.
 */
async function nodesWithReleasedPort(trip: Trip, port: number): Promise<string[] | undefined> {
  const users = trip.running.filter((pod) => webPortsOf(pod).includes(port));
  if (users.length === 0 || (await trip.list<IngressClass>(INGRESS_CLASSES)).every(isBuiltInClass))
    return undefined;
  const ready = users.filter(isPodReady);
  const names = (ready.length > 0 ? ready : users).flatMap(({ spec }) => spec.nodeName ?? []);
  return names.filter((name) => isNodeReady(trip.nodeNamed(name)));
}

async function fromOutside(trip: Trip, host: string, port: number): Promise<Step[]> {
  const toNodes = async (text: string, nodePort: number, names?: readonly string[]) => {
    const nodes = trip.nodes.filter((node) =>
      names === undefined ? isNodeReady(node) : names.includes(nameOf(node)),
    );
    const addresses = nodes
      .flatMap((node) => ipsOf(node).slice(0, 1))
      .filter((address) => !isLoopback(address));
    if (addresses.length === 0) return [unsure('Address', 'The nodes are hollow or not Ready.')];
    return [
      passed('Address', text),
      ...(await worstOf(addresses, (address) => connect(trip, { address, port: nodePort }))),
    ];
  };
  const isIp = parseIp(host) !== undefined;
  if (isIp ? isLoopback(host) : /(^|\.)localhost$/.test(host)) {
    const { forwards = [] } = trip;
    const found = forwards.find(({ hostPort }) => hostPort === port && trip.protocol === 'TCP');
    if (found !== undefined)
      return toNodes(
        `The lab forwards port ${port} to port ${found.port} of ${found.node ?? 'a node'}.`,
        found.port,
        found.node === undefined ? await nodesWithReleasedPort(trip, found.port) : [found.node],
      );
    return [
      unsure(
        'Address',
        `The lab does not forward port ${port} of this machine. ` +
          `Its TCP ports: ${forwards.map(({ hostPort }) => hostPort).join(', ') || 'none'}.`,
      ),
    ];
  }
  if (isIp) return connect(trip, { address: host, port });
  if (trip.nodeNamed(host) !== undefined) return toNodes(`${host} is a node.`, port, [host]);
  const [name, namespace] = host.split('.');
  if (
    trip.services.some(
      ({ metadata }) => metadata.name === name && [undefined, metadata.namespace].includes(namespace),
    ) &&
    /^[^.]+(\.[^.]+(\.svc\b.*)?)?$/.test(host)
  )
    return [
      failed(
        'DNS',
        'dns-name',
        `${host} is the name of a Service, which only pods can resolve.`,
        'Name the client pod before --to, or use a node port, load balancer, Ingress or Gateway.',
      ),
    ];
  return toNodes(`Assuming that the client resolves ${host} to a node.`, port);
}

/** These names alone would suggest an Ingress object. */
const PLACES: Partial<Record<Step['name'], string>> = {
  Egress: "client's NetworkPolicy",
  Ingress: "server's NetworkPolicy",
};

/** Returns the first clause of the summary. The steps of a request that fails end with the failure. */
function verdictOf({
  outcome,
  steps,
  isPartial,
}: Pick<RequestPath, 'outcome' | 'steps' | 'isPartial'>): string {
  if (outcome === 'healthy') return 'Nothing blocks the request';

  const last = steps.at(-1);
  if (outcome === 'unknown' || last === undefined) return 'It is not known whether the request arrives';
  const place = PLACES[last.name] ?? `${last.name} step`;
  return `${isPartial ? 'Some connection attempts fail' : 'The request fails'} at the ${place}`;
}

function summarize(all: readonly Step[], unread: readonly string[]): RequestPath {
  const safe = (text: string) => plainText(text.replace(/\s+/g, ' '));
  const failure = failureIn(all);
  const doubt =
    doubtIn(all)?.text ?? (unread.length > 0 ? 'Some of the facts could not be read.' : undefined);
  const isPartial = failure !== undefined && !alwaysFails(all);
  const steps = failure === undefined ? all : all.slice(0, all.indexOf(failure) + 1);
  const outcome = failure === undefined ? (doubt === undefined ? 'healthy' : 'unknown') : 'problem';
  const [verdict, reason] = [verdictOf({ outcome, steps, isPartial }), failure?.text ?? doubt];
  return {
    outcome,
    summary: safe(reason === undefined ? `${verdict}.` : `${verdict}: ${reason}`),
    steps: steps.map(({ name, status, text }) => ({ name, status, text: safe(text) })),
    cause: failure?.cause,
    isPartial,
    ...(failure?.next === undefined
      ? { next: undefined, changes: [] }
      : sanitizedSteps({ ...failure, next: failure.next })),
    unread: unread.map(safe),
  };
}

const MARKS = { ok: '✔', failed: '✘', unknown: '?' } as const;

export function renderPath(path: RequestPath): string {
  const { steps, unread, unchecked, next, changes } = path;
  const lines = [
    ...steps.map(({ name, status, text }) => `${MARKS[status]} ${name.padEnd(8)} ${text}`),
    ...unread,
    ...(unchecked === undefined ? [] : [`not checked: ${unchecked}`]),
  ];
  return [
    `${verdictOf(path)}.`,
    ...lines.map((line) => `  ${line}`),
    ...(next === undefined ? [] : stepLines({ next, changes })),
    '',
  ].join('\n');
}
