/** Explains how NetworkPolicies affect a pod and the connections to a Service. */
import type { NetworkPolicy, Node, Pod, Service } from '@kubelab/api';
import { targetPortOn } from '@kubelab/api/endpoints';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import { isPodActive, isPodReady } from '@kubelab/api/pods';
import { directionsOf, hasPort, INGRESS_LABELS, namedPortsOf, peerMatcher } from '@kubelab/api/policy-model';
import { enforcerNote } from './cni-plugin.ts';
import {
  type AnyObject,
  because,
  type Finding,
  isProblem,
  kubectlIn,
  nameOf,
  some,
  unknown,
} from './facts.ts';
import { NAMESPACES, NETWORK_POLICIES, NODES, PODS, SERVICES } from './kinds.ts';
import { selecting } from './pods.ts';
import type { Backend, Lookup } from './rules.ts';

type ServicePort = NonNullable<NonNullable<Service['spec']>['ports']>[number];
type Rule = NonNullable<NetworkPolicy['spec']['ingress']>[number];
type Labels = Readonly<Record<string, string>>;

/** The source of a connection, as seen by NetworkPolicies. */
interface Client {
  readonly description: string;
  readonly namespace: string;
  readonly namespaceLabels: Labels | undefined;
  /** Undefined if no pod or namespace selector matches the client. */
  readonly labels: Labels | undefined;
}

const ON_NODES = {
  description: "the ingress controller (an ipBlock with the nodes' addresses)",
  labels: undefined,
};

/** Returns the policies that isolate a pod in one direction. Policies do not apply to `hostNetwork` pods. */
function isolating(
  policies: readonly NetworkPolicy[],
  pod: Pod,
  type: 'Ingress' | 'Egress',
): NetworkPolicy[] {
  if (pod.spec.hostNetwork === true) return [];
  return policies.filter(
    (policy) =>
      directionsOf(policy).includes(type === 'Ingress' ? 'ingress' : 'egress') &&
      labelSelectorMatcher(policy.spec.podSelector ?? {}).matches(pod.metadata.labels),
  );
}

/**
 * Returns a sentence listing the policies that restrict a pod in one direction, or undefined if there are
 * none.
 */
export function restrictionOf(policies: readonly NetworkPolicy[], pod: Pod, type: 'Ingress' | 'Egress') {
  const found = isolating(policies, pod, type);
  const isOpen = found
    .flatMap(({ spec }) => (type === 'Ingress' ? spec.ingress : spec.egress) ?? [])
    .some((rule) => Object.values(rule).flat().length === 0);
  if (found.length === 0 || isOpen) return undefined;
  return `Its ${type.toLowerCase()} is restricted by NetworkPolicy ${some(found.map(nameOf))}.`;
}

/**
 * Reports whether a rule covers a Service port. Policies apply to the pod's `targetPort`, not to the
 * Service's `port`.
 */
function coversPort({ ports = [] }: Rule, pod: Pod, servicePort: ServicePort) {
  const { protocol = 'TCP' } = servicePort;
  const port = Number(targetPortOn(servicePort, pod));
  const names = [...namedPortsOf(pod)].flatMap(([key, number]) =>
    number === port && key.startsWith(`${protocol.toLowerCase()}/`) ? key.split('/')[1] : [],
  );
  return [undefined, ...names].some((name) => hasPort(ports, { protocol, port, name }));
}

/**
 * Whether the ingress rule allows the client. Returns undefined if the answer depends on an unknown client or
 * on the client's address.
 */
function admits({ from = [] }: Rule, pod: Pod, client: Client | undefined): boolean | undefined {
  if (from.length === 0) return true;
  if (client === undefined) return undefined;
  const { namespace, labels, namespaceLabels = {} } = client;
  const namespaces = new Map([[namespace, namespaceLabels]]);
  const isSelected = from.some(
    (peer) =>
      peer.ipBlock === undefined &&
      labels !== undefined &&
      peerMatcher(pod.metadata.namespace ?? '', peer, namespaces)({ namespace, labels }),
  );
  return isSelected || (from.some(({ ipBlock }) => ipBlock !== undefined) ? undefined : false);
}

/**
 * Checks whether NetworkPolicies allow traffic to `ports`. Returns a problem if a port is blocked, an
 * `unknown` finding if only some clients are allowed or a CNI plugin may have policies of its own, and
 * undefined if the ports are open.
 */
export async function checkPolicies(
  { metadata, spec }: Service,
  ports: readonly ServicePort[],
  look: Lookup,
  controller?: Client,
): Promise<Finding | undefined> {
  const query = selecting({ matchLabels: spec?.selector ?? {} });
  if (!('labelSelector' in query) || spec?.type === 'ExternalName') return undefined;
  const policies = await look.list<NetworkPolicy>(NETWORK_POLICIES);
  const pods = (await look.list<Pod>(PODS, query)).filter((pod) => isPodActive(pod) && isPodReady(pod));
  const nodeName = pods.find((pod) => pod.spec.hostNetwork !== true)?.spec.nodeName;
  const note = nodeName && enforcerNote(await look.optional(look.cluster.get<Node>(NODES, nodeName)));
  // Only kubelab treats its ingress controller as a pod.
  const client = controller && note ? { ...controller, ...ON_NODES } : controller;
  const namesFor = (selected: readonly Pod[]) => [
    ...new Set(selected.flatMap((pod) => isolating(policies, pod, 'Ingress')).map(nameOf)),
  ];
  const restricted: Pod[] = [];
  for (const port of ports) {
    const blocked = pods.filter((pod) => {
      const found = isolating(policies, pod, 'Ingress');
      const verdicts = found
        .flatMap((policy) => policy.spec.ingress ?? [])
        .map((rule) => coversPort(rule, pod, port) && admits(rule, pod, client));
      if (found.length === 0 || verdicts.includes(true)) return false;
      restricted.push(pod);
      return !verdicts.includes(undefined);
    });
    const names = namesFor(blocked);
    if (names[0] === undefined) continue;
    const which =
      blocked.length === pods.length ? 'every endpoint' : `${blocked.length} of ${pods.length} endpoints`;
    const target = `${port.protocol ?? 'TCP'} port ${port.targetPort ?? port.port}`;
    const clients = client?.description ?? 'its clients';
    const edit = kubectlIn(metadata.namespace, 'edit', 'networkpolicy', names[0]);
    const found = because(
      'network-policy',
      `NetworkPolicy ${some(names)} isolates ${which} of Service ${metadata.name}, and no rule admits ${clients} to ${target}.`,
      [`isolated pods: ${some(blocked.map(nameOf))}`, note],
      `Add an \`ingress\` rule that admits ${clients} to ${target}, in a new policy or with ${edit}.`,
    );
    // Policies often open an application's port and leave its other ports closed.
    const isPartial = blocked.every((pod) =>
      isolating(policies, pod, 'Ingress')
        .flatMap((policy) => policy.spec.ingress ?? [])
        .some((rule) => ports.some((each) => each !== port && coversPort(rule, pod, each))),
    );
    return isPartial ? { ...found, weight: 'note' } : found;
  }
  const examined = 'its endpoints, and the ports that the policies allow; no request was sent';
  const unclear = (summary: string) =>
    note ? { ...unknown(`${summary} ${note}`, examined), hasEnforcer: true } : unknown(summary, examined);
  if (restricted.length === 0)
    return note
      ? unclear(`Service ${metadata.name} has ready endpoints, and no NetworkPolicy blocks them.`)
      : undefined;
  const limiting = some(namesFor(restricted));
  const summary =
    `Service ${metadata.name} has ready endpoints, but NetworkPolicy ${limiting} admits only some clients. ` +
    'Check that yours is among them with `kubelab why pod/CLIENT --to URL`.';
  return unclear(summary);
}

/**
 * Checks whether NetworkPolicies block the backends of an Ingress or a route. kubelab's own controller
 * (`isOwn`) is treated as a pod in kube-system. For other controllers, the client is unknown.
 */
export async function checkBackendPolicies(backends: readonly Backend[], isOwn: boolean, look: Lookup) {
  const client: Client | undefined = isOwn
    ? {
        description: 'the ingress controller (k8s-app=kubelab-ingress in kube-system)',
        namespace: 'kube-system',
        namespaceLabels: (await look.cluster.get<AnyObject>(NAMESPACES, 'kube-system'))?.metadata.labels,
        labels: INGRESS_LABELS,
      }
    : undefined;
  const findings = [];
  for (const { namespace, name = '', port } of backends) {
    const service = await look.in(namespace).get<Service>(SERVICES, name);
    const ports = service?.spec?.ports?.filter((each) => each.port === port || each.name === port);
    findings.push(service && (await checkPolicies(service, ports ?? [], look.in(namespace), client)));
  }
  return findings.find(isProblem) ?? findings.find(Boolean);
}
