/** Resolves a host name as a pod would: with /etc/hosts, the search list of its resolv.conf, and cluster DNS. */
import type { Pod, Service } from '@kubelab/api';
import { parseCorefile } from '@kubelab/api/corefile';
import { answerFromZone, type ClusterView } from '@kubelab/api/dns-zone';
import { labelSetMatcher } from '@kubelab/api/labels';
import { controllerOf } from '@kubelab/api/owners';
import { podDns, podDomain, podHostname } from '@kubelab/api/pod-dns';
import { canonicalAddress } from '@kubelab/api/service-ports';
import { nameOf, some } from '../why/facts.ts';
import { SERVICES } from '../why/kinds.ts';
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

export async function resolveInPod(
  trip: Trip,
  pod: Pod,
  host: string,
  clusterDns: readonly string[] | undefined,
): Promise<Resolution> {
  const { clusterDomain } = trip;
  const own =
    pod.spec.hostNetwork === true
      ? []
      : [podHostname(pod), `${podHostname(pod)}.${podDomain(pod, clusterDomain)}`];
  const listed = [
    ...(host === 'localhost' ? ['127.0.0.1', '::1'] : []),
    ...(own.includes(host) ? ipsOf(pod) : []),
    ...(pod.spec.hostAliases ?? []).flatMap(({ ip, hostnames }) =>
      hostnames?.includes(host) ? canonicalAddress(ip) : [],
    ),
  ];
  if (listed.length > 0)
    return {
      steps: [passed('DNS', `${host} is ${some(listed)} in the pod's /etc/hosts.`)],
      addresses: listed,
    };

  const dnsIps = trip.service('kube-system/kube-dns')?.spec.clusterIPs ?? [];
  // The kubelet of a hollow node has no DNS setting.
  const kubeletDns = clusterDns?.length ? clusterDns : dnsIps;
  const {
    servers = [],
    searches = [],
    options = [],
  } = podDns({ pod, clusterDomain, clusterDns: kubeletDns.length > 0 ? kubeletDns : [''] }) ?? {};
  const [server] = servers;
  const [first, second] = host.split('.');
  const namesakes = trip.services.filter((service) => nameOf(service) === first);
  const isClusterName =
    second === undefined ||
    /\.svc(\.|$)/.test(host) ||
    host.endsWith(`.${clusterDomain}`) ||
    trip.service(`${second}/${first}`) !== undefined;
  if (server === undefined && isClusterName && namesakes.length > 0) {
    const [setting, policy] =
      pod.spec.hostNetwork === true
        ? ['hostNetwork', 'ClusterFirstWithHostNet']
        : ['its dnsPolicy', 'ClusterFirst'];
    const text = `Because of ${setting}, ${nameOf(pod)} uses the node's name server, which does not know Services.`;
    return {
      steps: [failed('DNS', 'dns-policy', text, `Set \`dnsPolicy: ${policy}\` and recreate the pod.`)],
    };
  }
  if (server === undefined || (server !== '' && !dnsIps.includes(server)))
    return {
      steps: [
        unsure(
          'DNS',
          `${nameOf(pod)} asks ${server ?? "the node's name server"}, which is not the Service kube-dns.`,
        ),
      ],
    };
  const query =
    server === '' || clusterDns?.length === 0
      ? [unsure('DNS', 'The lab has no DNS server.')]
      : await connect({ ...trip, protocol: 'UDP' }, { address: server, port: 53 });
  const obstacle = failureIn(query) ?? doubtIn(query.filter(({ name }) => name !== 'Network'));
  const steps: Step[] = obstacle === undefined ? [] : [{ ...obstacle, name: 'DNS' }];
  const { hosts, notices } = parseCorefile(trip.corefile, clusterDomain);
  const isCustom =
    notices.length > 0 && trip.running.some(({ metadata }) => metadata.labels?.['k8s-app'] === 'kube-dns');
  if (isCustom) steps.push(unsure('DNS', 'The Corefile has settings that may change the answer.'));

  const ndots = Number(options.find((option) => option.startsWith('ndots:'))?.slice(6) ?? 1);
  const searched = searches.map((domain) => `${host}.${domain}`);
  const names = host.endsWith('.')
    ? [host]
    : host.split('.').length > ndots
      ? [host, ...searched]
      : [...searched, host];
  const answers = names.map((name) => lookUp(trip, hosts, name));
  const found = answers.find(({ addresses, isAlias }) => addresses.length > 0 || isAlias);
  if (found !== undefined && found.addresses.length > 0)
    return {
      ...found,
      steps: [
        ...steps,
        passed('DNS', `${host} is ${found.name === host ? '' : `${found.name}, `}${some(found.addresses)}.`),
      ],
    };
  if (isCustom) return { steps };
  const empty = answers.map(({ name }) => serviceNamed(trip, name)).find(Boolean);
  const [only] = namesakes;
  let last: Step;
  const misnamed = empty && whyNoPodRecord(trip, host, empty);
  if (misnamed !== undefined) last = misnamed;
  else if (empty?.spec.clusterIP === 'None') {
    const text = `${host} does not resolve, because the headless Service ${keyOf(empty)} has no ready endpoint for it.`;
    last = await withDiagnosis(
      trip,
      SERVICES,
      empty,
      failed('DNS', 'endpoints', text, "Check the pod's hostname, subdomain and readiness."),
    );
  } else if (found === undefined ? !isClusterName : !found.name.endsWith(`.${clusterDomain}`)) {
    const hint =
      only === undefined || found !== undefined ? '' : ` Did you mean ${first}.${only.metadata.namespace}?`;
    last = unsure(
      'DNS',
      `${found?.name ?? host} is not a name in the cluster, and kubelab does not ask other name servers.${hint}`,
    );
  } else if (found !== undefined)
    last = failed(
      'DNS',
      'dns-name',
      `${host} is an alias of ${found.name}, which does not resolve.`,
      "Correct the Service's externalName.",
    );
  else {
    const local = trip.services.filter(
      ({ metadata }) => metadata.namespace === (second ?? pod.metadata.namespace),
    );
    const text =
      `${host} does not resolve in namespace ${pod.metadata.namespace}. ` +
      (only === undefined
        ? `No Service has that name${local.length > 0 ? `, but there is ${some(local.map(keyOf))}` : ''}.`
        : `There is a Service ${some(namesakes.map(keyOf))}.`);
    const hostname = `${first}.${only?.metadata.namespace}.svc.${clusterDomain}`;
    last = failed(
      'DNS',
      'dns-name',
      text,
      namesakes.length === 1
        ? `Use ${urlWith(trip, { hostname })}.`
        : 'Use the name SERVICE.NAMESPACE of an existing Service.',
    );
  }
  return { steps: [...steps, last] };
}

/** A pod only has a name below the Service that is its `subdomain`. A StatefulSet sets that field from `serviceName`. */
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
