/** Finds the rule that comes nearest to allowing a denied connection, and suggests how to allow it. */
import type { NetworkPolicy, Pod, Service } from '@kubelab/api';
import { formatLabelSelector, labelSelectorMatcher } from '@kubelab/api/labels';
import type { Direction, rulesOf } from '@kubelab/api/policy-model';
import type { Target } from '@kubelab/api/service-ports';
import { advise, change, type Steps } from '../why/changes.ts';
import { type AnyObject, kubectlIn, nameOf, shellWords, some } from '../why/facts.ts';
import { keyOf, type Trip } from './cluster.ts';
import { replaceIn } from './steps.ts';

export type Rule = ReturnType<typeof rulesOf>[number] & { readonly policy: string; readonly index: number };
type Peer = Rule['peers'][number];

interface Denial {
  readonly trip: Trip;
  readonly direction: Direction;
  /** The isolated pod, and one of the policies that isolate it. */
  readonly pod: Pod;
  readonly policy: NetworkPolicy;
  readonly to: Target;
  readonly rules: readonly Rule[];
  /** The rules that cover the port. */
  readonly open: readonly Rule[];
  /** The address of the other end. */
  readonly other: string | undefined;
  readonly peer: { readonly name: string; readonly entry?: Peer | undefined };
  /** Whether the peers match an address, by default that of the other end. */
  readonly admits: (peers: readonly Peer[], address?: string) => boolean;
}

/** Labels that differ between the replicas or revisions of a workload. */
const CHANGING_LABELS = /(template-hash|template-generation|revision-hash|controller-uid|pod-name|-index)$/;
const NAME_LABEL = 'kubernetes.io/metadata.name';

export function stableLabels({ metadata: { labels = {} } }: Pod) {
  return Object.fromEntries(Object.entries(labels).filter(([key]) => !CHANGING_LABELS.test(key)));
}

/**
 * A rule is only corrected if its author must have meant this connection. Otherwise it may be right as it is.
 */
export function explainDenial(denial: Denial): { mistake: string; next: Steps } {
  const certain = listedByHand(denial) ?? confusedWithService(denial) ?? confusedWithName(denial);
  if (certain !== undefined) return certain;
  const mistake = nearestPeer(denial) ?? nearestPort(denial);
  const first = mistake === undefined ? '' : 'If that difference is a mistake, correct it. ';
  return { mistake: mistake ?? '', next: advise`${first}${allowStep(denial)}` };
}

/**
 * Pods' addresses are reused, so an EndpointSlice that nothing keeps up to date can lead to an unrelated pod.
 */
function listedByHand({ trip, to }: Denial) {
  const { hostname } = trip.url;
  const isListed = (service: Service) =>
    (service.spec?.clusterIP === hostname || hostname.split('.')[0] === service.metadata.name) &&
    service.spec?.selector === undefined &&
    trip
      .slices(keyOf(service))
      .flatMap(({ endpoints }) => endpoints ?? [])
      .some(({ addresses, targetRef }) => targetRef === undefined && addresses.includes(to.address));
  const service = trip.podAt(to.address) && trip.services.find(isListed);
  if (service === undefined) return undefined;
  return {
    mistake: `Service ${service.metadata.name} has no selector, and its EndpointSlice lists that pod's address.`,
    next: advise`Correct the EndpointSlice if the address is out of date. Otherwise, allow the connection in a policy.`,
  };
}

/**
 * Finds a rule that has the Service's address or port, although policies apply after kube-proxy has replaced
 * them.
 */
function confusedWithService(denial: Denial) {
  const { trip, to, rules, open, peer } = denial;
  const isTarget = ({ endpoints }: ReturnType<Trip['slices']>[number]) =>
    endpoints?.some(({ addresses }) => addresses.includes(to.address));
  for (const service of trip.services) {
    const own = trip
      .slices(keyOf(service))
      .filter(isTarget)
      .flatMap(({ ports }) => ports ?? []);
    const mapped = service.spec.ports?.find(({ name = '' }) =>
      own.some((one) => (one.name ?? '') === name && one.port === to.port),
    );
    if (mapped === undefined) continue;
    const isServicePort = ({ port, endPort, protocol = 'TCP' }: Rule['ports'][number]) =>
      port === mapped.port && endPort === undefined && protocol === trip.protocol;
    const hasAddress = (one: Peer) =>
      denial.direction === 'egress' &&
      // A block with exceptions is usually meant to leave out the pods.
      one.ipBlock !== undefined &&
      one.ipBlock.except === undefined &&
      denial.admits([one], service.spec.clusterIP);
    for (const rule of rules.filter((one) => open.includes(one) || one.ports.some(isServicePort))) {
      const ports = rule.ports.map((one) => (isServicePort(one) ? { ...one, port: to.port } : one));
      if (denial.admits(rule.peers))
        return {
          mistake: nearestPort({ ...denial, rules: [rule] }) ?? '',
          next: correctStep(denial, { ...rule, ports }),
        };
      const block = rule.peers.find(hasAddress);
      if (block === undefined || peer.entry === undefined) continue;
      // A range may also hold other addresses that the pod needs.
      const kept = rule.peers.filter((one) => one !== block || !/\/(32|128)$/.test(one.ipBlock?.cidr ?? ''));
      return {
        mistake:
          `The ipBlock ${block.ipBlock?.cidr} in ${rule.policy} holds the address of Service ${nameOf(service)}, ` +
          `but policies see the pod's address, ${to.address}.`,
        next: correctStep(denial, { ...rule, ports, peers: [...kept, peer.entry] }),
      };
    }
  }
  return undefined;
}

/** Finds a selector that expects the namespace's name in a label that the namespace does not have. */
function confusedWithName(denial: Denial) {
  const namespace = namespaceOf(denial);
  for (const rule of denial.open)
    for (const peer of rule.peers) {
      const [label, ...more] = Object.entries(peer.namespaceSelector?.matchLabels ?? {});
      if (label === undefined) continue;
      const [key, value] = label;
      const isUnused = denial.trip.namespaces.every(({ metadata }) => metadata.labels?.[key] !== value);
      if (value !== namespace?.metadata.name || more.length > 0 || !isUnused) continue;
      const namespaceSelector = { ...peer.namespaceSelector, matchLabels: { [NAME_LABEL]: value } };
      const peers = rule.peers.map((one) => (one === peer ? { ...peer, namespaceSelector } : one));
      if (denial.admits(peers))
        return {
          mistake: `In ${rule.policy}, ${lack('namespace', peer.namespaceSelector, namespace)} Its name is in the label ${NAME_LABEL}.`,
          next: correctStep(denial, { ...rule, peers }),
        };
    }
  return undefined;
}

/**
 * Returns the namespace of the other end. kubelab's DNS and ingress controller count as pods in kube-system.
 */
function namespaceOf({ trip, peer, other }: Denial) {
  const name =
    trip.podAt(other ?? '')?.metadata.namespace ?? peer.entry?.namespaceSelector?.matchLabels?.[NAME_LABEL];
  return trip.namespaces.find((one) => nameOf(one) === name);
}

/** Says which labels of a selector an object lacks. */
function lack(
  kind: 'pod' | 'namespace',
  selector: Peer['podSelector'],
  object: AnyObject | undefined,
): string {
  const { labels = {}, name } = object?.metadata ?? {};
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  const wanted = Object.entries(matchLabels).filter(([key, value]) => labels[key] !== value);
  const expressions = matchExpressions.filter(
    (one) => !labelSelectorMatcher({ matchExpressions: [one] }).matches(labels),
  );
  const needs = formatLabelSelector({
    matchLabels: Object.fromEntries(wanted),
    matchExpressions: expressions,
  });
  const has = [...wanted.map(([key]) => key), ...expressions.map(({ key }) => key)].flatMap((key) =>
    labels[key] === undefined ? [] : `${key}=${labels[key]}`,
  );
  return `the ${kind}Selector needs ${needs}, but ${kind} ${name} ${has.length === 0 ? 'has no such label' : `has ${some(has)}`}.`;
}

function nearestPeer(denial: Denial): string | undefined {
  const [pod, namespace] = [denial.trip.podAt(denial.other ?? ''), namespaceOf(denial)];
  const misses = denial.open.flatMap(({ policy, peers }) =>
    peers.flatMap(({ podSelector, namespaceSelector, ipBlock }) => {
      if (ipBlock !== undefined) return [];
      const hasLabels = denial.admits([{ podSelector: podSelector ?? {}, namespaceSelector: {} }]);
      const isInside = denial.admits([namespaceSelector ? { namespaceSelector } : { podSelector: {} }]);
      if (hasLabels && namespaceSelector === undefined)
        return {
          rank: 0,
          text: `A podSelector in ${policy} matches, but without a namespaceSelector it covers only the policy's namespace.`,
        };
      if (!hasLabels && (!isInside || (pod === undefined && namespaceSelector === undefined))) return [];
      const differs = hasLabels
        ? lack('namespace', namespaceSelector, namespace)
        : pod && lack('pod', podSelector, pod);
      const both =
        `a namespaceSelector and a podSelector are in one list item, so both must match (AND), ` +
        `but only the ${hasLabels ? 'podSelector' : 'namespaceSelector'} does. Separate items would mean OR.`;
      return podSelector && namespaceSelector
        ? { rank: 0, text: `In ${policy}, ${both}${differs ? ` Here, ${differs}` : ''}` }
        : { rank: 1, text: `In ${policy}, ${differs}` };
    }),
  );
  // A rule that has the right peer is nearer than one with an unrelated selector.
  const isNearer = ({ rank }: { rank: number }) =>
    rank === 0 || !denial.rules.some(({ peers }) => peers.length > 0 && denial.admits(peers));
  return misses.toSorted((a, b) => a.rank - b.rank).find(isNearer)?.text;
}

function nearestPort({ rules, admits, to }: Denial): string | undefined {
  // A rule for DNS says nothing about another connection.
  const isForDns = ({ ports }: Rule) => to.port !== 53 && ports.every(({ port }) => port === 53);
  const near = rules.find((rule) => admits(rule.peers) && !isForDns(rule));
  const ports = near?.ports.map(
    ({ protocol = 'TCP', port = 'ports', endPort }) => `${protocol} ${port}${endPort ? `-${endPort}` : ''}`,
  );
  return (
    ports &&
    `The nearest rule, in ${near?.policy}, allows only ${some(ports)}. Policies see the pod's port, not the Service's.`
  );
}

function ruleOf({ direction }: Denial, { peers, ports }: Pick<Rule, 'peers' | 'ports'>) {
  return {
    ...(peers.length > 0 && { [direction === 'egress' ? 'to' : 'from']: peers }),
    ...(ports.length > 0 && { ports }),
  };
}

function correctStep(denial: Denial, rule: Rule): Steps {
  const {
    direction,
    pod: {
      metadata: { namespace },
    },
  } = denial;
  const value = ruleOf(denial, rule);
  const command = replaceIn(
    namespace,
    `networkpolicy/${rule.policy}`,
    `/spec/${direction}/${rule.index}`,
    value,
  );
  const edit = kubectlIn(namespace, 'edit', 'networkpolicy', rule.policy);
  const offer = { ...change('correct-policy', command), yaml: yamlOf([value]) };
  return advise`With ${edit}, replace \`spec.${direction}[${rule.index}]\` by ${offer}.`;
}

/**
 * The new policy selects a subset of the pods that the existing one selects, so it isolates no further pod.
 */
function allowStep(denial: Denial): Steps {
  const { direction, pod, peer, to, trip } = denial;
  if (peer.entry === undefined)
    return advise`Add an ${direction} rule for ${peer.name}: select a pod by its labels, and anything else with an ipBlock.`;
  const { podSelector } = denial.policy.spec;
  const ports = (to.port === 53 ? ['UDP', 'TCP'] : [trip.protocol]).map((protocol) => ({
    protocol,
    port: to.port,
  }));
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { generateName: `allow-${direction}-` },
    spec: {
      podSelector: { ...podSelector, matchLabels: { ...podSelector?.matchLabels, ...stableLabels(pod) } },
      policyTypes: [direction === 'egress' ? 'Egress' : 'Ingress'],
      [direction]: [ruleOf(denial, { peers: [peer.entry], ports })],
    },
  };
  const create = kubectlIn(pod.metadata.namespace, 'create', '-f', '-');
  const command = `\`${shellWords('echo', JSON.stringify(policy))} | ${create.slice(1)}`;
  const offer = { ...change('allow-connection', command), yaml: yamlOf(policy) };
  return advise`To allow this connection with a further policy, pass ${offer} to ${create}.`;
}

/**
 * Formats a policy or a part of one. kubectl reads YAML 1.1, in which a bare `n` or `on` is a boolean.
 *
 * This does not use the `yaml` package, because it also runs in the dashboard, which loads that large package
 * only on demand. A policy needs only maps, lists and scalars.
 */
function yamlOf(value: unknown): string {
  if (typeof value !== 'object' || value === null || Object.keys(value).length === 0)
    return typeof value === 'string' && /^(?!(y|n|yes|no|on|off|true|false|null)$)[a-z][\w./-]*$/i.test(value)
      ? value
      : JSON.stringify(value);
  const lines = Object.entries(value).map(([key, inner]: [string, unknown]) => {
    const text = yamlOf(inner).replaceAll('\n', '\n  ');
    if (Array.isArray(value)) return `- ${text}`;
    return `${yamlOf(key)}:${typeof inner === 'object' && !/^[[{]/.test(text) ? '\n  ' : ' '}${text}`;
  });
  return lines.join('\n');
}
