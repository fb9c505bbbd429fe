/**
 * Follows a connection from its destination address to a socket, in the order in which the nodes' packet
 * rules apply.
 */
import type { Node, Service } from '@kubelab/api';
import { cniPluginsOf, otherEnforcerOf } from '@kubelab/api/cni';
import { isNodeReady } from '@kubelab/api/conditions';
import { isPodReady } from '@kubelab/api/pods';
import type { RoutePrediction } from '@kubelab/api/route-prediction';
import { isWithin, servicePorts, type Target, virtualAddresses } from '@kubelab/api/service-ports';
import { hostPort, ipFamilyOf } from '@kubelab/component-base/ip';
import { advise, change } from '../why/changes.ts';
import { nameOf, patchIn, some } from '../why/facts.ts';
import { SERVICES } from '../why/kinds.ts';
import { checkCertificates } from './certificates.ts';
import { ipLike, keyOf, type Trip, urlWith } from './cluster.ts';
import { checkSocket, portAdvice, withDiagnosis } from './listeners.ts';
import { builtInSocketsAt, checkPolicies } from './policies.ts';
import { isLoopback } from './sockets.ts';
import { failed, failureIn, passed, replaceIn, type Step, unsure, worstOf } from './steps.ts';

export async function connect(trip: Trip, to: Target): Promise<Step[]> {
  const { address, port } = to;
  const { client, services } = trip;
  if (client !== undefined && isLoopback(address))
    return [
      passed('Address', `${address} is ${nameOf(client)} itself.`),
      await checkSocket(trip, client, to),
    ];
  if (client !== undefined && ipLike(client, address) === undefined)
    return [
      failed(
        'Address',
        'ip-family',
        `${nameOf(client)} has no ${ipFamilyOf(address)} address.`,
        'Use the other IP family.',
      ),
    ];
  const node = trip.nodeAt(address);
  const owners = services.filter((one) =>
    [one.spec.clusterIPs, one.spec.externalIPs, virtualAddresses(one)].flat().includes(address),
  );
  const ports = services.flatMap((service) =>
    (service.spec.ports ?? []).flatMap((one, index) => {
      const at = one.nodePort === port ? node : undefined;
      return at !== undefined || (one.port === port && owners.includes(service))
        ? { service, index, at, ...one }
        : [];
    }),
  );
  const found = ports.find(({ protocol }) => protocol === trip.protocol) ?? ports[0];
  if (found !== undefined) return throughService(trip, found.service, found.index, to, found.at);
  const [owner] = owners;
  if (owner !== undefined && node === undefined) {
    const usable = owner.spec.ports?.filter(({ protocol }) => protocol === trip.protocol) ?? [];
    const meant =
      usable.find(({ targetPort }) => targetPort === port) ?? (usable.length === 1 ? usable[0] : undefined);
    const next =
      meant === undefined
        ? "Use one of the Service's ports, or add this one."
        : `Use ${urlWith(trip, { port: String(meant.port) })}.`;
    return [noSuchPort(owner, String(port), next)];
  }
  for (const pod of node === undefined ? [] : podsOn(trip, node)) {
    const mapped = portsOf(pod).find(
      ({ hostPort: own, protocol, hostIP }) =>
        own === port && protocol === trip.protocol && ['0.0.0.0', address].includes(hostIP || address),
    );
    const ip = ipLike(pod, address);
    if (mapped === undefined || ip === undefined) continue;
    const target = { address: ip, port: mapped.containerPort };
    const step = passed('Address', `${hostPort(address, port)} is a hostPort of ${nameOf(pod)}.`);
    const isLocal = node === trip.node;
    const sources = [sourceAt(trip, node, address)];
    return [
      step,
      ...leave(trip, isLocal ? target : to),
      ...(await arrive(trip, target, sources, { via: node })),
    ];
  }
  return [
    ...(node === undefined && trip.podAt(address) ? fromOutside(trip, address) : []),
    ...leave(trip, to),
    ...(await arrive(trip, to)),
  ];
}

/** The client's address as `node` sees it. A pod's connections to other nodes are masqueraded. */
const sourceAt = (trip: Trip, node: Node | undefined, like: string) =>
  ipLike(node === trip.node ? (trip.client ?? node) : trip.node, like);
const podsOn = ({ running }: Trip, node: Node) =>
  running.filter(({ spec }) => spec.nodeName === nameOf(node));
const portsOf = ({ spec }: Trip['pods'][number]) => spec.containers.flatMap(({ ports = [] }) => ports);

function fromOutside({ node }: Trip, address: string): Step[] {
  return node === undefined
    ? [unsure('Address', `${address} is internal to the cluster, so the client needs a route to it.`)]
    : [];
}

function noSuchPort(service: Service, port: string, next: string): Step {
  const { ports = [] } = service.spec;
  const known = some(ports.map((one) => `${one.port}/${one.protocol}`));
  const hint = ports.some(({ targetPort }) => String(targetPort) === port)
    ? ` ${port} is the port of its pods.`
    : '';
  return failed(
    'Service',
    'service-port',
    `Service ${keyOf(service)} has no port ${port}, only ${known}.${hint}`,
    next,
  );
}

/** `at` is the node whose node port is used. */
async function throughService(
  trip: Trip,
  service: Service,
  index: number,
  to: Target,
  at: Node | undefined,
): Promise<Step[]> {
  const title = `Service ${keyOf(service)}`;
  const family = ipFamilyOf(to.address);
  // The node that translates the address. For a load balancer's outside clients, it may be any node.
  const entry = at ?? trip.node;
  const { name = '', labels } = entry?.metadata ?? {};
  const { port: number, protocol = 'TCP' } = service.spec.ports?.[index] ?? {};
  const port = servicePorts(
    [service],
    trip.slices(keyOf(service)),
    name,
    labels?.['topology.kubernetes.io/zone'],
    family,
    ipLike(entry, to.address),
  ).find((one) => one.port === number && one.protocol === protocol.toLowerCase());
  if (port === undefined) return [unsure('Service', `kube-proxy does not handle ${title} for ${family}.`)];
  if (protocol !== trip.protocol) {
    const next =
      (await portAdvice(trip, service, index, port.everywhere)) ??
      `Use ${protocol}, or add a ${trip.protocol} port to the Service.`;
    return [
      failed(
        'Service',
        'protocol',
        `Port ${to.port} of ${title} is for ${protocol}, but the request uses ${trip.protocol}.`,
        next,
      ),
    ];
  }

  const isInternal = port.addresses.includes(to.address);
  const isRemote = entry !== trip.node;
  const isPod = !isRemote && trip.client !== undefined && trip.client.spec.hostNetwork !== true;
  const source = sourceAt(trip, entry, to.address);
  const steps = [...(isInternal ? fromOutside(trip, to.address) : []), ...(isRemote ? leave(trip, to) : [])];
  const proxy = trip.pods.find(
    ({ metadata, spec }) => spec.nodeName === name && metadata.labels?.['k8s-app'] === 'kube-proxy',
  );
  if (entry !== undefined && (!isNodeReady(entry) || (proxy !== undefined && !isPodReady(proxy))))
    steps.push(
      unsure(
        'Service',
        `${name} or its kube-proxy is not ready, so its rules may be missing or out of date.`,
      ),
    );
  const ranges = port.guardedAddresses?.includes(to.address) ? port.sourceRanges : undefined;
  if (
    ranges !== undefined &&
    !isWithin(ranges, source ?? '') &&
    !ranges.some((range) => range.endsWith('/0'))
  ) {
    const text = `The load balancer of ${title} admits only ${some(ranges)}.`;
    steps.push(
      source === undefined
        ? unsure('Service', text)
        : failed(
            'Service',
            'source-range',
            text,
            "Use the Service's name, or extend its loadBalancerSourceRanges.",
          ),
    );
  }

  let targets = isRemote ? port.external : port.everywhere;
  if (isInternal && entry !== undefined) targets = port.internal;
  const field = isInternal ? 'internalTrafficPolicy' : 'externalTrafficPolicy';
  const notLocal = (reason: string) => {
    const hasUnreadyPod = trip
      .slices(keyOf(service))
      .some(({ endpoints }) =>
        endpoints?.some(({ nodeName, conditions }) => nodeName === name && conditions?.ready === false),
      );
    const command = patchIn(service.metadata.namespace, `service/${nameOf(service)}`, {
      spec: { [field]: 'Cluster' },
    });
    return failed(
      'Service',
      'traffic-policy',
      `${title} has ${field}: Local, and ${reason}.`,
      hasUnreadyPod
        ? `Find out why its pod on ${name} is not ready, with \`kubelab why -n ${service.metadata.namespace}\`.`
        : advise`Use the pods of all nodes with ${change('spread-traffic', command)}, or use a node that runs one.`,
    );
  };
  if (targets.length === 0 && port.everywhere.length > 0)
    return [...steps, notLocal(`${name} runs none of its ready pods`)];
  const isMasqueraded = isInternal ? !isPod : !port.keepsSource;
  const rest = await toEndpoints(trip, service, index, targets, async (target) => {
    const pod = trip.podAt(target.address);
    const home = trip.nodeAt(target.address) ?? trip.nodeNamed(pod?.spec.nodeName);
    const hides = isMasqueraded || target.address === source;
    // A node applies its own pods' policies before it replaces the source address.
    const sources = (entry === undefined ? trip.nodes : [entry]).map((node) =>
      hides && node !== home ? ipLike(node, to.address) : source,
    );
    return [
      ...(isRemote ? [] : leave(trip, target)),
      ...(await arrive(trip, target, sources, { service, via: entry })),
    ];
  });
  return [...steps, ...rest];
}

async function toEndpoints(
  trip: Trip,
  service: Service,
  index: number,
  targets: readonly Target[],
  follow: (target: Target) => Promise<Step[]>,
): Promise<Step[]> {
  const title = `Port ${service.spec.ports?.[index]?.port ?? targets[0]?.port} of Service ${keyOf(service)}`;
  if (targets.length === 0)
    return [
      await withDiagnosis(
        trip,
        SERVICES,
        service,
        failed(
          'Service',
          'endpoints',
          `${title} has no ready endpoints.`,
          'Check its selector and its targetPort.',
        ),
      ),
    ];
  const steps = await worstOf(targets, follow);
  const isWrongPort = ({ cause }: Step) => cause === 'no-listener';
  // The advice must suit all endpoints, including those that this client does not use.
  const all = trip
    .slices(keyOf(service))
    .filter(({ addressType }) => addressType === ipFamilyOf(targets[0]?.address ?? ''))
    .flatMap(({ endpoints }) => endpoints ?? []);
  const next =
    steps.some(isWrongPort) && all.length === targets.length
      ? await portAdvice(trip, service, index, targets)
      : undefined;
  return [
    passed(
      'Service',
      `${title} goes to ${some(targets.map(({ address, port }) => hostPort(address, port)))}.`,
    ),
    ...steps.map((step) => (next !== undefined && isWrongPort(step) ? { ...step, ...next } : step)),
  ];
}

/**
 * Applies the client's egress policies. They exempt the pod itself, and its node except for DNS and the
 * ingress controller.
 */
function leave(trip: Trip, to: Target): Step[] {
  const { client, node } = trip;
  if (
    client === undefined ||
    trip.podAt(to.address) === client ||
    (trip.nodeAt(to.address) === node && builtInSocketsAt(trip, to).length === 0)
  )
    return [];
  return [checkPolicies(trip, 'egress', client, [to.address], to)];
}

async function arrive(
  trip: Trip,
  to: Target,
  sources = [ipLike(trip.client ?? trip.node, to.address)],
  // `via` is the node that rewrote the destination.
  { service, via }: { service?: Service; via?: Node | undefined } = {},
): Promise<Step[]> {
  const pod = trip.podAt(to.address);
  const node = trip.nodeAt(to.address) ?? trip.nodeNamed(pod?.spec.nodeName);
  const [plugin] = [node, trip.node].flatMap((one) => otherEnforcerOf(one) ?? cniPluginsOf(one));
  const network =
    plugin === undefined
      ? []
      : [
          unsure(
            'Network',
            `kubelab cannot see the routes, address translation or own policies of ${plugin}.`,
          ),
        ];
  if (pod !== undefined) {
    const isExempt =
      sources[0] === to.address ||
      (trip.client?.spec.hostNetwork === true && sources[0] === ipLike(node, to.address));
    return [
      ...(isExempt ? [] : [checkPolicies(trip, 'ingress', pod, sources, to, via === node)]),
      ...network,
      await checkSocket(trip, pod, to),
    ];
  }
  const place = hostPort(to.address, to.port);
  if (service !== undefined && ['default/kubernetes', 'kube-system/kube-dns'].includes(keyOf(service)))
    return [...network, passed('Socket', `${place} is a component of the lab.`)];
  if (node === undefined)
    return [
      unsure('Address', `${to.address} belongs to no pod, Service or node, so kubelab cannot see further.`),
    ];
  return [...network, ...(await onNode(trip, node, to))];
}

async function onNode(trip: Trip, node: Node, to: Target): Promise<Step[]> {
  const { port } = to;
  if (!isNodeReady(node)) return [unsure('Address', `${nameOf(node)} is not Ready.`)];
  const onHost = podsOn(trip, node).filter(({ spec }) => spec.hostNetwork === true);
  const owner = onHost.find((pod) => portsOf(pod).some(({ containerPort }) => containerPort === port));
  if (owner !== undefined) return [await checkSocket(trip, owner, to)];
  const isFromController = trip.client === undefined && trip.node !== undefined;
  const sources = { ...trip, place: { clusterDomain: trip.clusterDomain, nodeIps: [] } };
  const route = isFromController ? undefined : await trip.predictRoute?.({ ...trip, port, sources });
  if (route !== undefined)
    return [
      ...(await checkCertificates(trip)),
      ...(await throughRoute({ ...trip, client: undefined, node }, route)),
    ];
  // A hostNetwork pod shows all sockets of its node, but not which program has them.
  const socket = onHost[0] && (await checkSocket(trip, onHost[0], to));
  if (socket?.status !== 'ok' && port >= 30_000 && port <= 32_767) {
    const known = trip.services.flatMap((one) =>
      (one.spec.ports ?? []).flatMap(({ nodePort }) => (nodePort ? `${nodePort} (${keyOf(one)})` : [])),
    );
    return [
      failed(
        'Service',
        'node-port',
        `No Service has the node port ${port}. In use: ${some(known) || 'none'}.`,
        'Use the node port of a NodePort or LoadBalancer Service.',
      ),
    ];
  }
  if (trip.predictRoute === undefined || isFromController)
    return [
      unsure(
        'Route',
        `The request reaches port ${port} of ${nameOf(node)}.` +
          (isFromController ? '' : ' The command "kubelab why --to" can follow it further.'),
      ),
    ];
  if (socket?.status === 'ok')
    return [passed('Socket', `A program on ${nameOf(node)} listens on port ${port}.`)];
  return [
    socket ??
      unsure(
        'Socket',
        `No Service, hostPort, Ingress or working Gateway listener has port ${port} of ${nameOf(node)}.`,
      ),
  ];
}

/** The ingress controller connects to the endpoints itself, without the Service's address. */
async function throughRoute(
  trip: Trip,
  { status, text, next = '', fix, backends = [] }: RoutePrediction,
): Promise<Step[]> {
  if (status === 'failed')
    return [
      failed(
        'Route',
        'route',
        text,
        fix === undefined
          ? next
          : advise`${next} Run ${change('correct-route', replaceIn(fix.namespace, fix.object, fix.path, fix.value), fix.risk)}.`,
      ),
    ];
  const rest = await worstOf(backends, async (backend) => {
    const [key = '', port = ''] = backend?.id.split(':') ?? [];
    const service = trip.service(key);
    if (backend === undefined || service === undefined)
      return [
        failed(
          'Service',
          'backend',
          key ? `Service ${key} does not exist.` : 'The route has a missing or invalid backend.',
          "Correct the route's backend, or create it.",
        ),
      ];
    const index = service.spec.ports?.findIndex((one) => [one.name, String(one.port)].includes(port)) ?? -1;
    const targets = backend.targets.map((target) => ({ address: target.host, port: target.port }));
    if (index < 0 && targets.length === 0)
      return [noSuchPort(service, port, "Name one of the Service's ports in the route.")];
    const follow = (target: Target) => arrive(trip, target);
    const steps = await toEndpoints(trip, service, index, targets, follow);
    const failure = failureIn(steps);
    if (failure?.isPartial !== true || trip.protocol === 'UDP') return steps;
    const results = await Promise.all(targets.map(follow));
    const working = targets.filter((_, i) => failureIn(results[i] ?? []) === undefined);
    if (working.length === 0) return steps;
    const skipped = `${targets.length - working.length} of ${targets.length} endpoints`;
    return [
      passed(
        'Route',
        `The controller cannot connect to ${skipped} and tries the next, which may take time. ${failure.text}`,
      ),
      ...(await toEndpoints(trip, service, index, working, follow)),
    ];
  });
  return [{ name: 'Route', status, text }, ...rest];
}
