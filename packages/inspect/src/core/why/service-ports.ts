/** Compares the ports of a Service with the sockets on which its pods listen. */
import type { Pod, Service } from '@kubelab/api';
import { isMemberPod, isPodActive, isPodReady, isSidecar } from '@kubelab/api/pods';
import { targetPortOn } from '@kubelab/api/endpoints';
import { acceptsAt, isLoopback, type ListeningSocket, socketText } from '../path/sockets.ts';
import { advise, change } from './changes.ts';
import { address, type Advice, because, type Explanation, kubectl, nameOf, some, title } from './facts.ts';
import { pathOf, PODS } from './kinds.ts';
import { containerPorts, oldest, runMsOf, START_MS, statusesOf, templateOf } from './pods.ts';
import type { Known, Lookup } from './rules.ts';

const TEMPLATES_MAX = 10;

/** Checks one pod of each template. */
export async function checkPorts(service: Service, pods: readonly Pod[], look: Lookup) {
  const isServing = (one: Pod) => isPodActive(one) && isPodReady(one) && !isMemberPod(one);
  const { subject, nowMs, events } = look;
  const facts = { subject, nowMs, events, object: service, isGone: false };
  const samples = [...Map.groupBy(pods.filter(isServing), templateOf).values()].flatMap(
    (same) => oldest(same) ?? [],
  );
  const results = await Promise.all(
    samples.slice(0, TEMPLATES_MAX).map(async (pod) => {
      const sockets = await look.sockets(pod);
      const found = whyWrongPort(facts, pod, sockets);
      if (found === undefined || !look.isLive) return { pod, sockets, found };
      // The pod may have been stopped since it was listed, as happens in every rollout.
      const current = await look.text('pods', `${pathOf(PODS, subject.namespace)}/${nameOf(pod)}`);
      return current !== undefined && isServing(JSON.parse(current) as Pod) ? { pod, sockets, found } : [];
    }),
  ).then((all) => all.flat());
  const hasSockets = results.some(({ sockets }) => sockets !== undefined);
  const wrongPort = (
    results.find(({ found }) => found && !found.weight) ?? results.find(({ found }) => found)
  )?.found;
  const commandOf = (found?: Explanation) => found && (found.changes?.[0]?.command ?? '');
  const other = results.find(({ found }) => commandOf(found) !== commandOf(wrongPort));
  if (wrongPort === undefined || other === undefined) return { wrongPort, hasSockets };
  const next =
    `Its pod ${nameOf(other.pod)} listens differently, so a change of the Service's port would not suit all pods. ` +
    `Make them listen on the same port, or narrow the selector.`;
  return { wrongPort: { ...wrongPort, next, changes: [] }, hasSockets };
}

/** Ports that a program opens besides the one for its clients. */
const AUXILIARY = /metric|prom|health|admin|debug|pprof|stat/;

/**
 * Whether the Service must be wrong if it forwards to the closed port `target` of a pod that only listens on
 * `open`. The other explanation is that the program has failed to open its port.
 */
export function isTargetWrong(pod: Pod, target: number, open: number, portName = ''): boolean {
  const declared = containerPorts([pod]);
  const { name = '' } = declared.find(({ containerPort }) => containerPort === open) ?? {};
  if (pod.spec.hostNetwork === true || (AUXILIARY.test(name) && !AUXILIARY.test(portName))) return false;
  if (declared.some(({ containerPort }) => containerPort === target)) return false;
  // A socket does not show which container has opened it.
  const sidecars = pod.spec.initContainers?.filter(isSidecar) ?? [];
  return pod.spec.containers.length + sidecars.length === 1;
}

/** The advice if either the program or the Service may be wrong. */
export function portCandidates(target: number, open: readonly number[]): string {
  const other =
    open.length === 0
      ? ''
      : ` Change \`targetPort\` only if port ${open.join(' or ')} serves what the clients need.`;
  return `Check in the program's log and settings why it does not listen on port ${target}.${other}`;
}

/**
 * Without `sockets`, only the declared ports can be compared. They prove nothing, so no patch is suggested.
 */
function whyWrongPort(
  facts: Known<Service>,
  pod: Pod,
  sockets: readonly ListeningSocket[] | undefined,
): Explanation | undefined {
  const { ports = [], clusterIP } = facts.object.spec ?? {};
  const declared = containerPorts([pod]);
  const ips = (pod.status?.podIPs ?? []).map(({ ip }) => ip);
  const targets = ports.flatMap((port, index) => {
    const { name = '', protocol = 'TCP' } = port;
    const number = targetPortOn(port, pod);
    if (number === undefined || protocol === 'SCTP') return [];
    const isDeclared = declared.some(
      (each) => each.containerPort === number && (each.protocol ?? 'TCP') === protocol,
    );
    const works =
      sockets === undefined ? isDeclared : ips.some((ip) => acceptsAt(sockets, protocol, ip, number));
    return { name, index, number, protocol, isDeclared, works };
  });
  const broken = targets.filter(({ works }) => !works);
  const target = broken.find(({ isDeclared }) => !isDeclared) ?? broken[0];
  if (target === undefined) return undefined;
  const { number, protocol } = target;
  const forwards = `${title(facts)} forwards to ${protocol === 'TCP' ? '' : `${protocol} `}port ${number}`;
  const isPartial = broken.length < targets.length;
  // The peers behind a headless Service have roles, and some ports are only open on the leader.
  if (clusterIP === 'None' && isPartial && target.isDeclared) return undefined;
  // A headless Service only provides DNS names, and charts often expose metrics that are turned off.
  const isOptional = clusterIP === 'None' || /metrics/.test(`${target.name} ${facts.subject.name}`);
  if (sockets === undefined) {
    if (declared.length === 0 || isPartial) return undefined;
    const texts = declared.map((each) => `${each.containerPort}/${each.protocol ?? 'TCP'}`);
    const guess = because(
      'port',
      `${forwards}, which its pods do not declare, so connections probably fail.`,
      [`container ports: ${some(texts)}`, 'the ports on which the pods really listen are not known'],
      'Check where the program listens. Then correct `targetPort` and `protocol`, or declare that port.',
    );
    return { ...guess, weight: isOptional ? 'note' : 'warning' };
  }
  const setting = (field: 'protocol' | 'targetPort', value: string | number) => {
    const patch = JSON.stringify([{ op: 'replace', path: `/spec/ports/${target.index}/${field}`, value }]);
    const command = kubectl(facts, 'patch', address(facts), '--type=json', '-p', patch);
    return advise`Set \`${field}\` to ${value} with ${change(field === 'protocol' ? 'set-protocol' : 'set-target-port', command)}.`;
  };
  const who = `pod ${nameOf(pod)}`;
  const found = (answer: string, next: Advice, weight?: Explanation['weight']): Explanation => ({
    ...because(
      'port',
      `${forwards}, but ${answer}.`,
      [`listening: ${some(sockets.map(socketText)) || 'nothing'}`],
      next,
    ),
    weight: isOptional ? 'note' : weight,
    isPartial,
  });
  const same = sockets.filter(({ port }) => port === number);
  const local = same.find((socket) => socket.protocol === protocol && isLoopback(socket.address));
  if (local !== undefined)
    return found(
      `${who} listens on ${socketText(local)}, which only the pod itself can reach`,
      'Make the program listen on 0.0.0.0.',
      isPartial ? 'note' : undefined,
    );
  const spare = sockets.filter(
    (socket) =>
      !isLoopback(socket.address) && !targets.some((each) => each.works && each.number === socket.port),
  );
  const other = spare.find((socket) => socket.port === number && socket.protocol !== protocol)?.protocol;
  if (other !== undefined)
    return found(
      `${who} listens on that port with ${other}`,
      target.isDeclared
        ? `The pod declares the port for ${protocol}. ` +
            `Make the program listen with ${protocol}, or correct \`protocol\` if clients use ${other}.`
        : setting('protocol', other),
    );
  const open = [...new Set(spare.filter((each) => each.protocol === protocol).map(({ port }) => port))];
  const [only] = open;
  const isMistake = only !== undefined && !target.isDeclared;
  const isStarting = statusesOf(pod).some(
    (status) => runMsOf(status, facts.nowMs) < (isMistake ? START_MS / 4 : START_MS),
  );
  // A declared port that is closed often belongs to a feature that is turned off.
  const mayBeOff = !isMistake && (isPartial || (only === undefined && target.isDeclared));
  const weight = mayBeOff && isPartial ? 'note' : isStarting ? 'pending' : mayBeOff ? 'warning' : undefined;
  if (only !== undefined && open.length === 1 && !mayBeOff && isTargetWrong(pod, number, only, target.name))
    return found(`${who} listens on port ${only}`, setting('targetPort', only), weight);
  const answer = target.isDeclared
    ? `the program in ${who} does not listen on that port, although the pod declares it`
    : `nothing listens on that port in ${who}`;
  return found(answer, portCandidates(number, open), weight);
}
