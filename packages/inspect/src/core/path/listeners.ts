/** Compares a request with the sockets of pods, and suggests the change to a Service that they call for. */
import type { Pod, Service } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import type { Target } from '@kubelab/api/service-ports';
import { ipFamilyOf } from '@kubelab/component-base/ip';
import { advise, change, type Steps } from '../why/changes.ts';
import { diagnose } from '../why/explain.ts';
import { type AnyObject, nameOf, some } from '../why/facts.ts';
import { gather } from '../why/gather.ts';
import { type Kind, PODS } from '../why/kinds.ts';
import { containerPorts } from '../why/pods.ts';
import { isTargetWrong, portCandidates } from '../why/service-ports.ts';
import type { Trip } from './cluster.ts';
import { acceptsAt, isLoopback, type PodSockets, readSockets, socketText } from './sockets.ts';
import { failed, passed, replaceIn, type Step, unsure } from './steps.ts';

/** Adds what `why` knows about an object to a failed step. */
export async function withDiagnosis(
  trip: Trip,
  kind: Kind,
  { metadata }: AnyObject,
  step: Step,
): Promise<Step> {
  const subject = { ...kind, namespace: metadata.namespace, name: metadata.name };
  const { explanation, unread } = diagnose(await gather(trip.read, subject, trip.nowMs, trip.readText));
  for (const line of unread) trip.unread.add(line);
  if (explanation === undefined) return step;
  const { cause, answer, evidence } = explanation;
  const details = evidence.length === 0 ? '' : ` (${evidence.slice(0, 3).join('; ')})`;
  return failed(step.name, cause, `${step.text} ${answer}${details}`, explanation);
}

async function socketsOf(trip: Trip, pod: Pod): Promise<PodSockets> {
  if (!isNodeReady(trip.nodeNamed(pod.spec.nodeName)))
    return { unknown: `its node ${pod.spec.nodeName} is not Ready`, isError: false };
  const found = await readSockets(trip.read, pod);
  if ('unknown' in found && found.isError) trip.unread.add(found.unknown);
  return found;
}

export async function checkSocket(trip: Trip, pod: Pod, { address, port }: Target): Promise<Step> {
  const { protocol } = trip;
  const name = nameOf(pod);
  const wanted = socketText({ protocol, address, port });
  const found = await socketsOf(trip, pod);
  const stopped =
    pod.status?.containerStatuses?.filter(({ state }) => state?.running === undefined).length ?? 0;
  if ('unknown' in found && stopped < pod.spec.containers.length)
    return unsure('Socket', `The sockets of ${name} are not known: ${found.unknown}.`);
  const sockets = 'sockets' in found ? found.sockets : [];
  const accepting = sockets.find((socket) => acceptsAt([socket], protocol, address, port));
  if (accepting !== undefined) return passed('Socket', `${name} listens on ${socketText(accepting)}.`);
  const near = sockets.find((socket) => socket.port === port && socket.protocol === protocol);
  if (near !== undefined) {
    const reason =
      isLoopback(near.address) && !isLoopback(address)
        ? 'which only its own pod can reach'
        : `but not on ${wanted}`;
    const next = `Make the program listen on ${ipFamilyOf(address) === 'IPv4' ? '0.0.0.0' : '[::]'}.`;
    return failed('Socket', 'listen-address', `${name} listens on ${socketText(near)}, ${reason}.`, next);
  }
  const text = `Nothing listens on ${wanted}. ${name} listens on ${some(sockets.map(socketText)) || 'no port'}.`;
  const step = failed(
    'Socket',
    'no-listener',
    text,
    isLoopback(address)
      ? 'To reach another pod, use the name of its Service instead of localhost.'
      : `Make the program listen on port ${port}, or send the request to a port on which it listens.`,
  );
  return stopped > 0 ? withDiagnosis(trip, PODS, pod, step) : step;
}

/**
 * Suggests another protocol or targetPort, but only if the Service's port works for no endpoint now, and
 * would then work for all.
 */
export async function portAdvice(
  trip: Trip,
  service: Service,
  index: number,
  targets: readonly Target[],
): Promise<Steps | undefined> {
  const { ports = [], selector } = service.spec;
  const { protocol = 'TCP', name } = ports[index] ?? {};
  const choices = new Set<number | string>();
  for (const { address, port } of targets) {
    const pod = trip.podAt(address);
    const found = pod && (await socketsOf(trip, pod));
    if (
      pod === undefined ||
      found === undefined ||
      'unknown' in found ||
      acceptsAt(found.sockets, protocol, address, port)
    )
      return undefined;
    const open = found.sockets
      .map((one) => one.port)
      .filter((one) => acceptsAt(found.sockets, trip.protocol, address, one));
    const fitting = open.filter((one) =>
      protocol === trip.protocol ? !ports.some(({ targetPort }) => targetPort === one) : one === port,
    );
    if (fitting.length === 0) return undefined;
    if (protocol === trip.protocol && !fitting.every((one) => isTargetWrong(pod, port, one, name)))
      return { next: portCandidates(port, fitting), changes: [] };
    // If the pod declares the Service's protocol, other clients may use it.
    const isDeclared = containerPorts([pod]).some(
      (one) => one.containerPort === port && (one.protocol ?? 'TCP') === protocol,
    );
    if (protocol !== trip.protocol && isDeclared) return undefined;
    for (const one of fitting) choices.add(protocol === trip.protocol ? one : trip.protocol);
  }
  const [value] = choices;
  if (choices.size !== 1 || selector === undefined) return undefined;
  const field = protocol === trip.protocol ? 'targetPort' : 'protocol';
  const command = replaceIn(
    service.metadata.namespace,
    `service/${nameOf(service)}`,
    `/spec/ports/${index}/${field}`,
    value,
  );
  return advise`Set the Service's ${field} to ${value} with ${change(field === 'protocol' ? 'set-protocol' : 'set-target-port', command)}.`;
}
