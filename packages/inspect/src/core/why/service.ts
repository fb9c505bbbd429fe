/** Explains why a Service has no endpoints or no external address, and why an object that refers to a Service cannot reach it. */
import type { EndpointSlice, Pod, Service } from '@kubelab/api';
import { isEndpointReady, SERVICE_NAME_LABEL } from '@kubelab/api/endpoints';
import { labelSetMatcher } from '@kubelab/api/labels';
import { isPodReady } from '@kubelab/api/pods';
import {
  address,
  because,
  CHECK_CONTROLLER,
  currentWarnings,
  eventText,
  type Explanation,
  type Facts,
  type Finding,
  healthy,
  kubectl,
  some,
  through,
  title,
  unknown,
  wait,
} from './facts.ts';
import { PODS, SERVICES, SLICES } from './kinds.ts';
import { checkPolicies } from './network-policy.ts';
import { containerPorts, inTrouble, noPodsStep, selecting } from './pods.ts';
import type { Backend, Known, Lookup, Rules } from './rules.ts';
import { whyWorkloadLacksPods, workloadWith } from './workloads.ts';

interface Related {
  slices: readonly EndpointSlice[];
  pods: readonly Pod[];
  /** True if the Service is being examined as another object's backend, in which case it does not need an external address. */
  isBackend: boolean;
  /**
   * The effect of NetworkPolicies on the Service as a whole. It is not computed if `isBackend` is true, because only one port and one
   * client matter for a backend.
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
      return { ...related, policy };
    }
    const selector = labelSetMatcher(service.spec?.selector);
    const awaited =
      'labelSelector' in query && pods.length === 0
        ? await workloadWith(({ metadata }) => selector.matches(metadata?.labels), look)
        : await look.about(PODS, inTrouble(pods));
    return { ...related, awaited };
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
    if (!isServed(service, slices, facts.pods)) return whyNoEndpoints(facts, pod);
    if (Object.keys(service.spec?.selector ?? {}).length === 0)
      return unknown(
        `${title(facts)} has endpoints but no selector, so it is unknown whether the servers behind them work.`,
        'its ports and EndpointSlices; no request was sent',
      );
    const summary = `${title(facts)} is healthy: ${endpoints.filter(isEndpointReady).length} of ${endpoints.length} endpoints are ready.`;
    return (
      whyWrongPort(facts) ??
      facts.policy ??
      healthy(
        summary,
        "its selector, ports and endpoints, and its pods' ingress NetworkPolicies, but not its clients' egress; no request was sent",
      )
    );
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
  const forward = kubectl(facts, 'port-forward', address(facts), `:${spec.ports?.[0]?.port}`);
  const next =
    warning === undefined
      ? wait(`If the lab has no address range for load balancers, use ${forward} or a node port.`)
      : 'Change or remove `loadBalancerIP`, or delete a LoadBalancer Service that you do not need.';
  return because('load-balancer', `${without}.`, [eventText(warning)], next);
}

/**
 * Explains a `targetPort` that the pods do not declare. Declaring ports is optional, so this only applies if the pods declare ports and the
 * Service targets none of them.
 */
function whyWrongPort(facts: Known<Service, Related>): Explanation | undefined {
  const declared = [...new Set(containerPorts(facts.pods).map(({ containerPort }) => containerPort))];
  const targets = (facts.object.spec?.ports ?? []).map(({ targetPort, port }) => targetPort ?? port);
  if (
    declared.length === 0 ||
    targets.length === 0 ||
    targets.some((port) => typeof port === 'string' || declared.includes(port))
  )
    return undefined;
  const answer = `${title(facts)} forwards to port ${targets.join(', ')}, which its pods do not declare, so connections probably fail.`;
  const change = JSON.stringify([{ op: 'replace', path: '/spec/ports/0/targetPort', value: declared[0] }]);
  const command = kubectl(facts, 'patch', address(facts), '--type=json', '-p', change);
  const next = `Correct \`targetPort\`, for example with ${command}. If the pods do listen on that port, declare it.`;
  return because('port', answer, [`container ports: ${some(declared.map(String))}`], next);
}

/**
 * Explains why a Service has no endpoints. The `pod` argument is the explanation for the newest of the Service's unready pods. If the
 * Service selects no pods, it is the explanation for the workload instead.
 */
function whyNoEndpoints(facts: Known<Service, Related>, pod?: Explanation): Explanation {
  const { object: service, slices = [], pods = [] } = facts;
  const without = `${title(facts)} has no ${service.spec?.publishNotReadyAddresses === true ? 'ready pods' : 'endpoints'}`;
  const { labelSelector } = selecting({ matchLabels: service.spec?.selector ?? {} });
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
    const next = noPodsStep(facts);
    return (
      whyWorkloadLacksPods(facts, without, pod) ??
      because('selector', `${without} because no pod has the labels that it selects.`, [selected], next)
    );
  }
  const named = new Set(containerPorts(pods).map(({ name }) => name));
  const port = service.spec?.ports?.find(
    ({ targetPort }) => typeof targetPort === 'string' && !named.has(targetPort),
  );
  if (port !== undefined) {
    const answer = `${without} for port ${port.port} because none of its pods has a port named ${port.targetPort}.`;
    return because(
      'port',
      answer,
      [selected],
      "Correct `targetPort`, or give the container's port that name.",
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
  return because('controller', `${without} yet.`, [selected], CHECK_CONTROLLER);
}

export interface Backends {
  /** Set if the backend Service or its port does not exist. A Service without endpoints is reported in `awaited` instead. */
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
    if (service === undefined)
      return {
        brokenBackend: because(
          'service',
          `Service ${namespace}/${name} does not exist.`,
          [],
          'Create the Service, or correct its name.',
        ),
      };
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
