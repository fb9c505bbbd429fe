/**
 * Resolves a host name as a pod would: with /etc/hosts, the search list of its resolv.conf, and cluster DNS.
 */
import type { Pod, Service } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import { parseCorefile } from '@kubelab/api/corefile';
import { answerFromZone, type ClusterView } from '@kubelab/api/dns-zone';
import { labelSetMatcher } from '@kubelab/api/labels';
import { controllerOf } from '@kubelab/api/owners';
import { podDns, podDomain, podHostname } from '@kubelab/api/pod-dns';
import { canonicalAddress } from '@kubelab/api/service-ports';
import { nameOf, some } from '../why/facts.ts';
import { SERVICES } from '../why/kinds.ts';
import { isSystemPod } from '../why/own-objects.ts';
import { ipsOf, keyOf, type Trip, urlWith } from './cluster.ts';
import { connect } from './connect.ts';
import { withDiagnosis } from './listeners.ts';
import { doubtIn, failed, failureIn, passed, type Step, unsure } from './steps.ts';

export interface Resolution {
  readonly steps: readonly Step[];
  readonly addresses?: readonly string[];
  /** The full name that has the addresses. */
  readonly name?: string;
}

/** A name that a pod looks up. */
interface Query {
  readonly trip: Trip;
  readonly pod: Pod;
  readonly host: string;
}

type Answer = ReturnType<typeof lookUp>;

export async function resolveInPod(
  trip: Trip,
  pod: Pod,
  host: string,
  clusterDns: readonly string[] | undefined,
): Promise<Resolution> {
  const query = { trip, pod, host };
  const { clusterDomain } = trip;
  const listed = addressesInHostsFile(query);
  if (listed.length > 0)
    return {
      steps: [passed('DNS', `${host} is ${some(listed)} in the pod's /etc/hosts.`)],
      addresses: listed,
    };

  // Choose the name server. The kubelet of a hollow node has no DNS setting, for which '' stands.
  const dnsIps = trip.service('kube-system/kube-dns')?.spec.clusterIPs ?? [];
  const kubeletDns = clusterDns?.length ? clusterDns : dnsIps;
  const settings = podDns({ pod, clusterDomain, clusterDns: kubeletDns.length > 0 ? kubeletDns : [''] });
  const [server] = settings?.servers ?? [];
  if (server === undefined || (server !== '' && !dnsIps.includes(server)))
    return { steps: [whyOtherServer(query, server)] };

  // Follow the query to that server.
  const way =
    server === '' || (clusterDns === undefined ? lacksDns(trip) : clusterDns.length === 0)
      ? [unsure('DNS', 'The lab has no DNS server.')]
      : await connect({ ...trip, protocol: 'UDP' }, { address: server, port: 53 });
  const obstacle = failureIn(way) ?? doubtIn(way.filter(({ name }) => name !== 'Network'));
  const steps: Step[] = obstacle === undefined ? [] : [{ ...obstacle, name: 'DNS' }];

  const { hosts, notices } = parseCorefile(trip.corefile, clusterDomain);
  const isCustom =
    (notices.length > 0 || trip.hasCustomDns) &&
    trip.running.some(({ metadata }) => metadata.labels?.['k8s-app'] === 'kube-dns');
  if (isCustom) steps.push(unsure('DNS', 'The Corefile has settings that may change the answer.'));

  // Ask for each name of the search list.
  const answers = namesToTry(host, settings).map((name) => lookUp(trip, hosts, name));
  const found = answers.find(({ addresses, isAlias }) => addresses.length > 0 || isAlias);
  if (found !== undefined && found.addresses.length > 0) {
    const text = `${host} is ${found.name === host ? '' : `${found.name}, `}${some(found.addresses)}.`;
    return { ...found, steps: [...steps, passed('DNS', text)] };
  }

  if (isCustom) return { steps };
  const last = (await whyNoRecords(query, answers)) ?? whyUnresolved(query, found);
  return { steps: [...steps, last] };
}

/** Without a selector, kube-dns lists the Ready nodes that run a DNS server, which hollow nodes do not. */
function lacksDns(trip: Trip): boolean {
  const key = 'kube-system/kube-dns';
  const hasServers = trip.slices(key).some(({ endpoints }) => (endpoints ?? []).length > 0);
  return trip.service(key)?.spec.selector === undefined && !hasServers && trip.nodes.some(isNodeReady);
}

function addressesInHostsFile({ trip, pod, host }: Query): string[] {
  const own =
    pod.spec.hostNetwork === true
      ? []
      : [podHostname(pod), `${podHostname(pod)}.${podDomain(pod, trip.clusterDomain)}`];
  return [
    ...(host === 'localhost' ? ['127.0.0.1', '::1'] : []),
    ...(own.includes(host) ? ipsOf(pod) : []),
    ...(pod.spec.hostAliases ?? []).flatMap(({ ip, hostnames }) =>
      hostnames?.includes(host) ? canonicalAddress(ip) : [],
    ),
  ];
}

/** Returns the names that a resolver asks for, in order. */
function namesToTry(host: string, settings: ReturnType<typeof podDns>): string[] {
  if (host.endsWith('.')) return [host];

  const { searches = [], options = [] } = settings ?? {};
  const ndots = Number(options.find((option) => option.startsWith('ndots:'))?.slice(6) ?? 1);
  const searched = searches.map((domain) => `${host}.${domain}`);
  return host.split('.').length > ndots ? [host, ...searched] : [...searched, host];
}

function isClusterName({ trip, host }: Query): boolean {
  const [first, second] = host.split('.');
  return (
    second === undefined ||
    /\.svc(\.|$)/.test(host) ||
    host.endsWith(`.${trip.clusterDomain}`) ||
    trip.service(`${second}/${first}`) !== undefined
  );
}

/** Returns the Services, in any namespace, that are named like the first label of the host. */
function namesakesOf({ trip, host }: Query): Service[] {
  return trip.services.filter((service) => nameOf(service) === host.split('.')[0]);
}

/** Explains a query that does not go to cluster DNS. Without `server`, it goes to the node's name server. */
function whyOtherServer(query: Query, server: string | undefined): Step {
  const { pod } = query;
  if (server !== undefined || !isClusterName(query) || namesakesOf(query).length === 0)
    return unsure(
      'DNS',
      `${nameOf(pod)} asks ${server ?? "the node's name server"}, which is not the Service kube-dns.`,
    );

  const [setting, policy] =
    pod.spec.hostNetwork === true
      ? ['hostNetwork', 'ClusterFirstWithHostNet']
      : ['its dnsPolicy', 'ClusterFirst'];
  const text = `Because of ${setting}, ${nameOf(pod)} uses the node's name server, which does not know Services.`;
  const next = isSystemPod(pod)
    ? "Use the Service's IP address. The cluster's own pods must work without cluster DNS."
    : `Set \`dnsPolicy: ${policy}\` and recreate the pod.`;
  return failed('DNS', 'dns-policy', text, next);
}

/** Explains a name that belongs to an existing Service, but has no address. */
async function whyNoRecords({ trip, host }: Query, answers: readonly Answer[]): Promise<Step | undefined> {
  const service = answers.map(({ name }) => serviceNamed(trip, name)).find(Boolean);
  if (service === undefined) return undefined;

  const misnamed = whyNoPodRecord(trip, host, service);
  if (misnamed !== undefined || service.spec.clusterIP !== 'None') return misnamed;

  const text = `${host} does not resolve, because the headless Service ${keyOf(service)} has no ready endpoint for it.`;
  const step = failed('DNS', 'endpoints', text, "Check the pod's hostname, subdomain and readiness.");
  return await withDiagnosis(trip, SERVICES, service, step);
}

/**
 * Explains a name that cluster DNS does not know. `alias` is set if the name is that of an ExternalName
 * Service.
 */
function whyUnresolved(query: Query, alias: Answer | undefined): Step {
  const { trip, host } = query;
  const isOutside = alias ? !alias.name.endsWith(`.${trip.clusterDomain}`) : !isClusterName(query);
  if (isOutside) {
    const [namesake] = alias ? [] : namesakesOf(query);
    const hint = namesake ? ` Did you mean ${nameOf(namesake)}.${namesake.metadata.namespace}?` : '';
    return unsure(
      'DNS',
      `${alias?.name ?? host} is not a name in the cluster, and kubelab does not ask other name servers.${hint}`,
    );
  }

  if (alias === undefined) return whyNoService(query);
  const text = `${host} is an alias of ${alias.name}, which does not resolve.`;
  return failed('DNS', 'dns-name', text, "Correct the Service's externalName.");
}

function whyNoService(query: Query): Step {
  const { trip, pod, host } = query;
  const [name, namespace = pod.metadata.namespace] = host.split('.');
  const namesakes = namesakesOf(query);
  const local = trip.services.filter(({ metadata }) => metadata.namespace === namespace);
  const existing =
    namesakes.length === 0
      ? `No Service has that name${local.length > 0 ? `, but there is ${some(local.map(keyOf))}` : ''}.`
      : `There is a Service ${some(namesakes.map(keyOf))}.`;

  const hostname = `${name}.${namesakes[0]?.metadata.namespace}.svc.${trip.clusterDomain}`;
  const next =
    namesakes.length === 1
      ? `Use ${urlWith(trip, { hostname })}.`
      : 'Use the name SERVICE.NAMESPACE of an existing Service.';
  return failed(
    'DNS',
    'dns-name',
    `${host} does not resolve in namespace ${pod.metadata.namespace}. ${existing}`,
    next,
  );
}

/**
 * A pod only has a name below the Service that is its `subdomain`. A StatefulSet sets that field from
 * `serviceName`.
 */
function whyNoPodRecord(trip: Trip, host: string, service: Service): Step | undefined {
  const { namespace, name } = service.metadata;
  const selector = labelSetMatcher(service.spec.selector);
  const pod = trip.running.find(
    (each) =>
      each.metadata.namespace === namespace &&
      selector.matches(each.metadata.labels) &&
      host.startsWith(`${podHostname(each)}.${name}`),
  );
  if (pod === undefined || pod.spec.subdomain === name) return undefined;
  const owner = controllerOf(pod);
  const [who, field] =
    owner?.kind === 'StatefulSet'
      ? [`StatefulSet ${owner.name}`, 'serviceName']
      : [`pod ${nameOf(pod)}`, 'subdomain'];
  const { subdomain } = pod.spec;
  return failed(
    'DNS',
    'dns-name',
    `${host} does not resolve, because ${who} has ${subdomain ? `the ${field} ${subdomain}` : `no ${field}`}, ` +
      `but the Service is named ${name}.`,
    `Make the names equal. The field cannot be changed, so either recreate ${who} with \`${field}: ${name}\`, which stops its containers` +
      (subdomain
        ? `, or create a headless Service named ${subdomain} and use that name in the address.`
        : '.'),
  );
}

/** Returns the Service that a full name, or the name of one of its endpoints, refers to. */
export function serviceNamed(trip: Trip, name: string) {
  const [, service, namespace, domain] = /^(?:[^.]+\.)?([^.]+)\.([^.]+)\.svc\.(.*)$/.exec(name) ?? [];
  return domain === trip.clusterDomain ? trip.service(`${namespace}/${service}`) : undefined;
}

function lookUp(trip: Trip, hosts: ReadonlyMap<string, readonly string[]>, question: string) {
  const view: ClusterView = {
    service: (namespace, name) => trip.service(`${namespace}/${name}`),
    slices: (namespace, name) => trip.slices(`${namespace}/${name}`),
    hasNamespace: (name) => trip.namespaces.map(nameOf).includes(name),
  };
  let name = question.replace(/\.$/, '');
  let addresses = hosts.get(name) ?? [];
  let isAlias = false;
  const seen = new Set<string>();
  while (addresses.length === 0 && !seen.has(name)) {
    seen.add(name);
    const answers = ['A', 'AAAA'].map((type) =>
      answerFromZone(view, { domain: trip.clusterDomain, ttl: 0 }, name, type),
    );
    const records = answers.flatMap((answer) => (answer.kind === 'answer' ? answer.records : []));
    if (records[0]?.type === 'CNAME') [name, isAlias] = [records[0].data.replace(/\.$/, ''), true];
    else addresses = records.flatMap(({ type, data }) => (type === 'SRV' ? [] : data));
  }
  return { name, addresses, isAlias };
}
