/** Compares the ports of a Service with the sockets on which one of its pods listens. */
import type { Pod, Service } from '@kubelab/api';
import { isMemberPod, isPodActive, isPodReady } from '@kubelab/api/pods';
import { acceptsAt, isLoopback, type ListeningSocket, socketText } from '../path/sockets.ts';
import { address, because, type Explanation, kubectl, nameOf, some, title } from './facts.ts';
import { pathOf, PODS } from './kinds.ts';
import { containerPorts, oldest, runMsOf, START_MS, statusesOf } from './pods.ts';
import type { Known, Lookup } from './rules.ts';

export async function checkPorts(service: Service, pods: readonly Pod[], look: Lookup) {
  const isServing = (one: Pod) => isPodActive(one) && isPodReady(one) && !isMemberPod(one);
  const pod = oldest(pods.filter(isServing));
  if (pod === undefined) return {};
  const sockets = await look.sockets(pod);
  const { subject, nowMs, events } = look;
  const wrongPort = whyWrongPort({ subject, nowMs, events, object: service, isGone: false }, pod, sockets);
  if (wrongPort !== undefined && look.isLive) {
    // The pod may have been stopped since it was listed, as happens in every rollout.
    const current = await look.text('pods', `${pathOf(PODS, subject.namespace)}/${nameOf(pod)}`);
    if (current === undefined || !isServing(JSON.parse(current) as Pod)) return {};
  }
  return { wrongPort, hasSockets: sockets !== undefined };
}

/** Without `sockets`, only the declared ports can be compared. They prove nothing, so no patch is suggested. */
function whyWrongPort(
  facts: Known<Service>,
  pod: Pod,
  sockets: readonly ListeningSocket[] | undefined,
): Explanation | undefined {
  const { ports = [], clusterIP } = facts.object.spec ?? {};
  const declared = containerPorts([pod]);
  const ips = (pod.status?.podIPs ?? []).map(({ ip }) => ip);
  const targets = ports.flatMap(({ name = '', port, targetPort = port, protocol = 'TCP' }, index) => {
    const number =
      typeof targetPort === 'number'
        ? targetPort
        : declared.find((each) => each.name === targetPort)?.containerPort;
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
    return { ...guess, weight: 'minor' };
  }
  const setting = (field: string, value: string | number) => {
    const change = JSON.stringify([{ op: 'replace', path: `/spec/ports/${target.index}/${field}`, value }]);
    return `Set \`${field}\` to ${value} with ${kubectl(facts, 'patch', address(facts), '--type=json', '-p', change)}.`;
  };
  const who = `pod ${nameOf(pod)}`;
  const found = (answer: string, next: string, weight?: Explanation['weight']): Explanation => ({
    ...because(
      'port',
      `${forwards}, but ${answer}.`,
      [`listening: ${some(sockets.map(socketText)) || 'nothing'}`],
      next,
    ),
    weight: isOptional ? 'minor' : weight,
    isPartial,
  });
  const same = sockets.filter(({ port }) => port === number);
  const local = same.find((socket) => socket.protocol === protocol && isLoopback(socket.address));
  if (local !== undefined)
    return found(
      `${who} listens on ${socketText(local)}, which only the pod itself can reach`,
      'Make the program listen on 0.0.0.0.',
      isPartial ? 'minor' : undefined,
    );
  const spare = sockets.filter(
    (socket) =>
      !isLoopback(socket.address) && !targets.some((each) => each.works && each.number === socket.port),
  );
  const other = spare.find((socket) => socket.port === number && socket.protocol !== protocol)?.protocol;
  if (other !== undefined)
    return found(`${who} listens on that port with ${other}`, setting('protocol', other));
  const [only, ...more] = new Set(spare.filter((each) => each.protocol === protocol).map(({ port }) => port));
  const isMistake = only !== undefined && !target.isDeclared;
  const isStarting = statusesOf(pod).some(
    (status) => runMsOf(status, facts.nowMs) < (isMistake ? START_MS / 4 : START_MS),
  );
  // A declared port that is closed often belongs to a feature that is turned off.
  const mayBeOff = !isMistake && (isPartial || (only === undefined && target.isDeclared));
  const weight = mayBeOff ? 'minor' : isStarting ? 'pending' : undefined;
  if (only === undefined || more.length > 0 || mayBeOff || pod.spec.hostNetwork === true)
    return found(
      `nothing listens on that port in ${who}`,
      'Correct `targetPort`, or make the program listen on that port.',
      weight,
    );
  return found(`${who} listens on port ${only}`, setting('targetPort', only), weight);
}
