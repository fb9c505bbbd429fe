/** Decides whether NetworkPolicies allow a connection, and finds the rule that comes nearest. */
import type { Pod } from '@kubelab/api';
import { cniPluginsOf, otherEnforcerOf } from '@kubelab/api/cni';
import {
  type Direction,
  directionsOf,
  DNS_LABELS,
  hasPort as includesPort,
  INGRESS_LABELS,
  PolicyModel,
  rulesOf,
} from '@kubelab/api/policy-model';
import { hostNetwork, isWithin, type Target } from '@kubelab/api/service-ports';
import { ipFamilyOf } from '@kubelab/component-base/ip';
import { nameOf, some } from '../why/facts.ts';
import { ipLike, ipsOf, keyOf, type Trip } from './cluster.ts';
import { explainDenial, type Rule, stableLabels } from './policy-advice.ts';
import { failed, passed, type Step, unsure } from './steps.ts';

function dnsAddresses({ slices }: Trip): string[] {
  return slices('kube-system/kube-dns').flatMap(({ endpoints }) =>
    (endpoints ?? []).flatMap(({ addresses }) => addresses),
  );
}

function modelFor(trip: Trip, to: Target): PolicyModel {
  return new PolicyModel({
    ...trip,
    family: ipFamilyOf(to.address),
    dnsAddresses: dnsAddresses(trip),
    nodeAddresses: trip.nodes.flatMap(ipsOf),
  });
}

/** Returns the sockets of cluster DNS and the ingress controller that have this address and port. */
export function builtInSocketsAt(trip: Trip, to: Target, model = modelFor(trip, to)) {
  return model.sockets.filter(
    ({ address, protocol, port }) => address === to.address && protocol === trip.protocol && port === to.port,
  );
}

/**
 * Applies the policies of `pod`. `others` lists the addresses that the other end may have; undefined stands
 * for one outside the cluster. `isTranslated` is true if the pod's node rewrote the destination, so that the
 * client is not the ingress controller.
 */
export function checkPolicies(
  trip: Trip,
  direction: Direction,
  pod: Pod,
  others: readonly (string | undefined)[],
  to: Target,
  isTranslated = false,
): Step {
  const name = direction === 'egress' ? 'Egress' : 'Ingress';
  const family = ipFamilyOf(to.address);
  const model = modelFor(trip, to);
  const sockets = direction === 'egress' ? builtInSocketsAt(trip, to, model) : [];
  const { namespace = '' } = pod.metadata;
  const own = ipLike(pod, to.address);
  const policies = trip.policies.filter(
    (policy) =>
      directionsOf(policy).includes(direction) &&
      model.selectedBy(policy, pod.spec.nodeName ?? '').some(({ address }) => address === own),
  );
  if (policies[0] === undefined)
    return passed(name, `No NetworkPolicy restricts the ${direction} of ${nameOf(pod)}.`);

  const rules = policies.flatMap((policy) =>
    rulesOf(policy, direction).map((rule, index) => ({ ...rule, index, policy: nameOf(policy) })),
  );
  const hasPort = ({ ports }: Rule) =>
    [{ protocol: trip.protocol, port: to.port }, ...sockets].some((own) => includesPort(ports, own)) ||
    ports.some(
      ({ protocol = 'TCP', port }) =>
        protocol === trip.protocol &&
        typeof port === 'string' &&
        model
          .portsNamed(protocol, port)
          .some(([address, number]) => address === to.address && number === to.port),
    );
  const hasPeer = ({ peers }: Pick<Rule, 'peers'>, address: string | undefined) =>
    peers.length === 0 ||
    peers.some((peer) => {
      if (peer.ipBlock === undefined)
        return (
          sockets.some(({ labels }) => model.selectsBuiltIn(namespace, peer, labels)) ||
          (model.addressesOf(namespace, peer, direction).includes(address ?? '') &&
            !(isTranslated && model.nodeAddresses.includes(address ?? '')))
        );
      const { cidr, except = [] } = peer.ipBlock;
      if (address === undefined)
        return cidr.endsWith('/0') && ipFamilyOf(cidr) === family && except.length === 0;
      return isWithin([cidr], address) && !isWithin(except, address);
    });
  const open = rules.filter(hasPort);
  const denied = others.filter((address) => !open.some((rule) => hasPeer(rule, address)));
  const [other] = denied.length === 0 ? others : denied;
  const peer = describePeer(trip, other, sockets[0]?.labels);
  if (peer.name.startsWith(`${namespace}/`)) peer.name = peer.name.slice(namespace.length + 1);
  const [from, target] = direction === 'egress' ? [nameOf(pod), peer.name] : [peer.name, nameOf(pod)];
  const what = `${from} to reach ${target} on ${trip.protocol} port ${to.port}`;
  const [noun, does] = policies.length === 1 ? ['NetworkPolicy', 'does'] : ['NetworkPolicies', 'do'];
  const names = `${noun} ${some(policies.map(nameOf))}`;
  const gap = trip.notEnforced.find(({ involvedObject }) =>
    policies.some(({ metadata }) => metadata.uid === involvedObject.uid),
  )?.message;
  if (gap !== undefined || trip.hasUserspaceProxy === true)
    return unsure(
      name,
      `The effect of ${names} is not known. ${gap ?? 'In userspace mode, kube-proxy hides the clients of Services'}.`,
    );
  if (denied.length === 0)
    return passed(name, `NetworkPolicy ${open.find((rule) => hasPeer(rule, other))?.policy} allows ${what}.`);
  if (
    denied.length < others.length ||
    (denied.includes(undefined) && open.some(({ peers }) => peers.some(({ ipBlock }) => ipBlock)))
  )
    return unsure(
      name,
      `Only some source addresses pass ${names}, and the address that ${target} sees is not known.`,
    );

  const { mistake, next } = explainDenial({
    trip,
    direction,
    pod,
    to,
    rules,
    open,
    peer,
    other,
    policy: policies[0],
    admits: (peers, address = other) => hasPeer({ peers }, address),
  });
  const text = `${names} ${does} not allow ${what}. ${mistake}`.trim();
  const node = trip.nodeNamed(pod.spec.nodeName);
  const enforcer = otherEnforcerOf(node);
  const plugin = enforcer ?? cniPluginsOf(node)[0];
  // Kubernetes defines the result between two pods. How nodes and translated addresses count is up to the
  // plugin.
  if (plugin !== undefined && (enforcer === undefined || trip.podAt(other ?? '') === undefined))
    return unsure(name, `${text} kubelab cannot see how that is enforced with ${plugin}.`);
  const note =
    enforcer === undefined ? '' : ` kubelab cannot see whether ${enforcer}'s own policies override that.`;
  return failed(name, 'network-policy', text + note, next);
}

/**
 * Names the other end of a connection. `entry` selects it in a rule, if that is possible without selecting
 * much else.
 */
function describePeer(
  trip: Trip,
  address: string | undefined,
  builtInLabels: object | undefined,
): { name: string; entry?: Rule['peers'][number] | undefined } {
  const pods = (namespace = '', matchLabels: Record<string, string> = {}) =>
    Object.keys(matchLabels).length === 0
      ? undefined
      : {
          namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
          podSelector: { matchLabels },
        };
  if (address === undefined) return { name: 'a client outside the cluster' };
  if (builtInLabels === DNS_LABELS) return { name: 'cluster DNS', entry: pods('kube-system', DNS_LABELS) };
  if (builtInLabels === INGRESS_LABELS || (trip.client === undefined && trip.node !== undefined))
    return { name: 'the ingress controller', entry: pods('kube-system', INGRESS_LABELS) };
  const [pod, node] = [trip.podAt(address), trip.nodeAt(address)];
  if (pod !== undefined) return { name: keyOf(pod), entry: pods(pod.metadata.namespace, stableLabels(pod)) };
  return {
    name: node === undefined ? address : `${nameOf(node)} (${address})`,
    entry: { ipBlock: { cidr: hostNetwork(address) } },
  };
}
