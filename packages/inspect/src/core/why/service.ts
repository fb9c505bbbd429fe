/**
 * Explains why a Service has no endpoints or no external address, and why an object that refers to a Service
 * cannot reach it.
 */
import type { EndpointSlice, Pod, Service } from '@kubelab/api';
import { ADDON_YIELDED } from '@kubelab/api/addons';
import { humanDuration } from '@kubelab/api/age';
import { getCondition } from '@kubelab/api/conditions';
import { isEndpointReady, SERVICE_NAME_LABEL, targetPortOn } from '@kubelab/api/endpoints';
import { labelSetMatcher } from '@kubelab/api/labels';
import { isPodActive, isPodReady } from '@kubelab/api/pods';
import { nearest } from '@kubelab/component-base/flags';
import { isLoopback } from '../path/sockets.ts';
import { PATIENCE_MS } from './elapsed.ts';
import {
  address,
  because,
  CHECK_CONTROLLER,
  currentWarnings,
  type Explanation,
  eventText,
  type Facts,
  type Finding,
  healthy,
  kubectl,
  lastEditMs,
  nameOf,
  some,
  through,
  title,
  unknown,
  wait,
} from './facts.ts';
import { NODES, PODS, SERVICES, SLICES } from './kinds.ts';
import { checkPolicies } from './network-policy.ts';
import { inTrouble, noPodsStep, selecting } from './pods.ts';
import { quotaFor, withQuota } from './quota.ts';
import type { Backend, Known, Lookup, Rules } from './rules.ts';
import { checkPorts } from './service-ports.ts';
import { whyWorkloadLacksPods, workloadWith } from './workloads.ts';

interface Related {
  slices: readonly EndpointSlice[];
  pods: readonly Pod[];
  wrongPort: Explanation | undefined;
  hasSockets: boolean;
  /** The node of a ready pod, if no such Node exists. */
  missingNode: string | undefined;
  /** If the selector matches no pod: how the most similar pod differs. */
  nearMiss: string | undefined;
  /**
   * If the selector matches no pod: the Service for the same pods in another role, such as `db-rw` for
   * `db-ro`.
   */
  sibling: string | undefined;
  /**
   * True if the Service is being examined as another object's backend, in which case it does not need an
   * external address.
   */
  isBackend: boolean;
  /**
   * The effect of NetworkPolicies on the Service as a whole. It is not computed if `isBackend` is true,
   * because only one port and one client matter for a backend.
   */
  policy: Finding | undefined;
}

export const serviceRules: Rules<Service, Related> = {
  needsController: true,
  async gather(service, look) {
    const slices = await look.list<EndpointSlice>(SLICES, {
      labelSelector: `${SERVICE_NAME_LABEL}=${service.metadata.name}`,
    });
    const query = selecting({ matchLabels: service.spec?.selector ?? {} });
    const pods = 'labelSelector' in query ? await look.list<Pod>(PODS, query) : [];
    const related = { slices, pods, isBackend: !look.isAsked };
    if (isServed(service, slices, pods)) {
      const policy = look.isAsked ? await checkPolicies(service, service.spec?.ports ?? [], look) : undefined;
      return { ...related, policy, ...(await checkPorts(service, pods, look)) };
    }
    const selector = labelSetMatcher(service.spec?.selector);
    const awaited =
      'labelSelector' in query && pods.length === 0
        ? await workloadWith(({ metadata }) => selector.matches(metadata?.labels), look)
        : await look.about(PODS, inTrouble(pods));
    const others = 'labelSelector' in query && pods.length === 0 ? await look.list<Pod>(PODS) : [];
    const nodeName = pods.find(isPodReady)?.spec.nodeName;
    const missingNode =
      nodeName && (await look.cluster.get(NODES, nodeName)) === undefined ? nodeName : undefined;
    const misses = nearMisses(service, others);
    const services = misses.length === 0 ? [] : await look.list<Service>(SERVICES);
    const sibling = siblingOf(service, misses, services);
    return { ...related, awaited, missingNode, nearMiss: misses[0]?.text, sibling };
  },
  explain(facts, pod) {
    const { object: service, slices = [] } = facts;
    if (service.spec?.type === 'ExternalName')
      return unknown(
        `${title(facts)} is a DNS alias for ${service.spec.externalName}. Whether that name works was not examined.`,
        'its type',
      );
    const endpoints = slices.flatMap((slice) => slice.endpoints ?? []);
    const problem = facts.isBackend === true ? undefined : whyNoAddress(facts);
    if (problem !== undefined) return problem;
    if (!isServed(service, slices, facts.pods)) {
      const found = whyNoEndpoints(facts, pod);
      // Monitoring charts create headless Services for components that a cluster may not have.
      const isUnrelated = service.spec?.clusterIP === 'None' && !facts.nearMiss;
      const isSpare = found.cause === 'selector' && (isUnrelated || facts.sibling !== undefined);
      const isPartial = found.cause === 'port' && slices.some(({ ports }) => (ports ?? []).length > 0);
      // The clients of a headless Service connect to its pods directly, so it may list ports that are turned
      // off.
      const isHarmless = isSpare || (isPartial && service.spec?.clusterIP === 'None');
      return isSpare || isPartial ? { ...found, weight: isHarmless ? 'note' : 'warning', isPartial } : found;
    }
    if (Object.keys(service.spec?.selector ?? {}).length === 0)
      return unknown(
        `${title(facts)} has endpoints but no selector, so it is unknown whether the servers behind them work.`,
        'its ports and EndpointSlices; no request was sent',
      );
    const summary = `${title(facts)} is healthy: ${endpoints.filter(isEndpointReady).length} of ${endpoints.length} endpoints are ready.`;
    const port = facts.wrongPort;
    // A closed port must not make the Service's working ports look broken.
    if (port !== undefined && !(port.isPartial === true && port.weight === 'note')) return port;
    const examined =
      `its selector, ports and endpoints, ${facts.hasSockets === true ? 'the sockets of one pod per template, ' : ''}` +
      `and its pods' ingress NetworkPolicies, but not its pods' logs or its clients' egress; no request was sent`;
    return facts.policy ?? { ...healthy(summary, examined), notes: port === undefined ? [] : [port] };
  },
};

/** Reports whether every port of the Service has a ready endpoint. */
function isServed({ spec }: Service, slices: readonly EndpointSlice[], pods: readonly Pod[] = []): boolean {
  // With this setting, an endpoint is marked ready regardless of its pod's state.
  if (spec?.publishNotReadyAddresses === true && pods.length > 0 && !pods.some(isPodReady)) return false;
  const ready = slices.filter(({ endpoints }) => endpoints?.some((endpoint) => isEndpointReady(endpoint)));
  const names = new Set(ready.flatMap(({ ports }) => ports ?? []).map(({ name = '' }) => name));
  return ready.length > 0 && (spec?.ports ?? []).every(({ name = '' }) => names.has(name));
}

function whyNoAddress(facts: Known<Service>): Explanation | undefined {
  const { spec, status } = facts.object;
  if (spec?.type !== 'LoadBalancer' || (status?.loadBalancer?.ingress ?? []).length > 0) return undefined;
  const without = `${title(facts)} has no external address`;
  if (spec.loadBalancerClass !== undefined) {
    const next =
      'Install the controller for that class, or recreate the Service without `loadBalancerClass`.';
    return because(
      'load-balancer',
      `${without} because no controller serves its class.`,
      [`loadBalancerClass: ${spec.loadBalancerClass}`],
      next,
    );
  }
  const [warning] = currentWarnings(facts);
  const yielded = facts.events.find(({ reason }) => reason === ADDON_YIELDED);
  if (yielded !== undefined) {
    const next = 'Install or configure a load balancer. MetalLB needs an IPAddressPool.';
    return because('load-balancer', `${without}.`, [eventText(warning), eventText(yielded)], next);
  }

  const forward = kubectl(facts, 'port-forward', address(facts), `:${spec.ports?.[0]?.port}`);
  const next =
    warning === undefined
      ? wait(`If the lab has no address range for load balancers, use ${forward} or a node port.`)
      : 'Change or remove `loadBalancerIP`, or delete a LoadBalancer Service that you do not need.';
  return because('load-balancer', `${without}.`, [eventText(warning)], next);
}

/**
 * Describes the pods whose labels differ from the selector in one label. Those with a similar value or name
 * come first.
 */
function nearMisses({ metadata, spec }: Service, pods: readonly Pod[]) {
  const wanted = Object.entries(spec?.selector ?? {});
  const misses = pods.filter(isPodActive).flatMap((pod) => {
    const { labels = {} } = pod.metadata;
    const [[key, value] = ['', ''], ...more] = wanted.filter(([name, text]) => labels[name] !== text);
    const own = key in labels ? key : Object.keys(labels).find((name) => labels[name] === value);
    const actual = labels[own ?? ''];
    const isSimilar =
      actual && (value.includes(actual) || actual.includes(value) || nearest(value, [actual]));
    const score =
      (isSimilar ? 2 : 0) + Number(nameOf(pod).startsWith(metadata.name)) + Number(wanted.length > 1);
    const text = `nearest pod: ${nameOf(pod)} ${own === undefined ? 'lacks' : `has ${own}=${actual} instead of`} ${key}=${value}`;
    return more.length > 0 || score === 0 ? [] : { score, text, labels, isSimilar };
  });
  return misses.toSorted((a, b) => b.score - a.score);
}

/**
 * Returns a Service with the same ports and selector keys, if such Services select all the pods that nearly
 * match.
 */
function siblingOf(service: Service, misses: ReturnType<typeof nearMisses>, services: readonly Service[]) {
  const keysOf = ({ spec }: Service) => Object.keys(spec?.selector ?? {}).toSorted();
  const shapeOf = (each: Service) => [keysOf(each), each.spec?.ports?.map(({ port }) => port)].join();
  const alike = services.filter((each) => keysOf(each).length > 1 && shapeOf(each) === shapeOf(service));
  const siblings = misses.map(({ labels, isSimilar }) =>
    isSimilar ? undefined : alike.find(({ spec }) => labelSetMatcher(spec?.selector).matches(labels)),
  );
  return siblings.includes(undefined) ? undefined : siblings[0]?.metadata.name;
}

/**
 * Explains why a Service has no endpoints. The `pod` argument is the explanation for the newest of the
 * Service's unready pods. If the Service selects no pods, it is the explanation for the workload instead.
 */
function whyNoEndpoints(facts: Known<Service, Related>, pod?: Explanation): Explanation {
  const { object: service, slices = [], pods = [] } = facts;
  const without = `${title(facts)} has no ${service.spec?.publishNotReadyAddresses === true ? 'ready pods' : 'endpoints'}`;
  const { labelSelector } = selecting({ matchLabels: service.spec?.selector ?? {} });
  const isClusterDns = service.metadata.namespace === 'kube-system' && service.metadata.name === 'kube-dns';
  if (labelSelector === undefined && isClusterDns) {
    const answer = `${without} because no Ready node runs a DNS server. Hollow nodes never do.`;
    const next = 'In a lab that runs containers, check the nodes with `kubectl get nodes`.';
    return { ...because('endpoints', answer, [`EndpointSlices: ${slices.length}`], next), weight: 'note' };
  }
  if (labelSelector === undefined) {
    const next =
      "Add a selector, or create an EndpointSlice with the Service's port names and the label `kubernetes.io/service-name`.";
    return because(
      'selector',
      `${without} because it has no selector.`,
      [`EndpointSlices: ${slices.length}`],
      next,
    );
  }
  const selected = `selector ${labelSelector} matches ${pods.length} of the namespace's pods`;
  if (pods.length === 0) {
    const next =
      facts.sibling === undefined
        ? noPodsStep(facts)
        : `If this Service is needed, create pods with its labels. Service ${facts.sibling} selects that pod in another role.`;
    return (
      whyWorkloadLacksPods(facts, without, pod) ??
      because(
        'selector',
        `${without} because no pod has the labels that it selects.`,
        [selected, facts.nearMiss],
        next,
      )
    );
  }
  const port = service.spec?.ports?.find((each) =>
    pods.every((one) => targetPortOn(each, one) === undefined),
  );
  if (port !== undefined) {
    const kind = (port.protocol ?? 'TCP') === 'TCP' ? 'port' : `${port.protocol} port`;
    const answer = `${without} for port ${port.port} because none of its pods has a ${kind} named ${port.targetPort}.`;
    return because(
      'port',
      answer,
      [selected],
      "Correct `targetPort`, or give the container's port that name and the Service's protocol.",
    );
  }
  if (pod !== undefined) return through(`${without} because its pods are not ready.`, pod, selected);
  if (pods.every(({ status }) => status?.phase === 'Succeeded'))
    return because(
      'selector',
      `${without} because its pods have completed.`,
      [selected],
      'Select pods that keep running, such as those of a Deployment.',
    );
  if (pods.every(({ status }) => isLoopback(status?.podIP ?? ''))) {
    const answer = `${without} because its pods have a loopback address, as \`hostNetwork\` pods on hollow nodes do.`;
    return {
      ...because('endpoints', answer, [selected], 'To get endpoints, use a lab that runs containers.'),
      weight: 'note',
    };
  }
  const readyMs = pods
    .filter(isPodReady)
    .map(({ metadata, status }) =>
      Date.parse(getCondition(status?.conditions, 'Ready')?.lastTransitionTime ?? metadata.creationTimestamp),
    );
  const changedMs = Math.max(
    Math.min(...readyMs),
    lastEditMs(service),
    Date.parse(service.metadata.creationTimestamp),
  );
  // Endpoints follow their pods with a delay, however old the Service is.
  if (!(facts.nowMs - changedMs > PATIENCE_MS))
    return { ...because('controller', `${without} yet.`, [selected], CHECK_CONTROLLER), weight: 'pending' };
  const found = because(
    'controller',
    `${without}, although it has had a ready pod for ${humanDuration(facts.nowMs - changedMs)}.`,
    [selected],
    facts.missingNode === undefined
      ? "`kubelab logs controller-manager-1` shows the EndpointSlice controller's errors."
      : `The pod's node, ${facts.missingNode}, is not a Node of the cluster, and such pods are left out of EndpointSlices.`,
  );
  return { ...found, weight: 'warning' };
}

export interface Backends {
  /**
   * Set if the backend Service or its port does not exist. A Service without endpoints is reported in
   * `awaited` instead.
   */
  brokenBackend: Explanation | undefined;
}

export async function gatherBackends(
  backends: readonly Backend[],
  look: Lookup,
): Promise<Backends & Pick<Facts, 'awaited'>> {
  const subjects = [];
  for (const { namespace, name = '', port } of backends) {
    const service = await look.in(namespace).get<Service>(SERVICES, name);
    const ports = service?.spec?.ports ?? [];
    if (service === undefined) {
      const names = (await look.in(namespace).list(SERVICES)).map(nameOf);
      const similar = nearest(name, names);
      const missing = because(
        'service',
        `Service ${namespace}/${name} does not exist.`,
        [similar && `nearest Service: ${similar}`],
        'Create the Service, or correct its name.',
      );
      return { brokenBackend: withQuota(missing, await quotaFor(SERVICES, look.in(namespace))) };
    }
    if (
      service.spec?.type !== 'ExternalName' &&
      !ports.some((each) => each.port === port || each.name === port)
    ) {
      const evidence = `its ports: ${some(ports.map((each) => [each.name ?? [], each.port].flat().join(' ')))}`;
      return {
        brokenBackend: because(
          'port',
          `Service ${namespace}/${name} has no port ${port}.`,
          [evidence],
          'Refer to one of its ports, or add that port to the Service.',
        ),
      };
    }
    subjects.push({ ...SERVICES, namespace, name });
  }
  const distinct = new Map(subjects.map((subject) => [`${subject.namespace}/${subject.name}`, subject]));
  return { brokenBackend: undefined, awaited: await look.firstProblem([...distinct.values()]) };
}
