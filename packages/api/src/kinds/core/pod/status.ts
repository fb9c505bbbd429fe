/**
 * Validates the pod status that a kubelet reports: addresses, conditions, and container restarts that the
 * restart policy forbids.
 */
import {
  type FieldError,
  forbidden,
  invalid,
  ratcheted,
  validateEach,
  withPaths,
} from '../../../field-errors.ts';
import type { Container, ContainerStatus, Pod, PodCondition, PodSpec } from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { addressFamily, ipAddress } from '../../shared/addresses.ts';
import { dnsSubdomain, type Errors, immutable, qualifiedName, userId } from '../../shared/checks.ts';
import {
  validatePodAnnotations,
  validatePodAnnotationsUpdate,
} from '../../shared/pod-template/annotations.ts';
import { validateClaimStatuses, validateResourceHealth } from './status-resources.ts';

const PATH = 'status';
const NOT_NEGATIVE = 'must be a non-negative integer';
/** Built-in condition types, which skip name validation. Most conditions have one of these types. */
const SYSTEM_CONDITIONS = new Set(['Initialized', 'PodScheduled', 'Ready']);

export function* validatePodStatus(pod: Pod, old: Pod): Errors {
  const [status, before] = [pod.status ?? {}, old.status ?? {}];
  yield* validatePodAnnotationsUpdate(pod, old);
  if (!semanticEqual(pod.metadata.annotations, old.metadata.annotations))
    yield* validatePodAnnotations(pod.metadata.annotations ?? {}, pod.spec, 'metadata.annotations');
  yield* validateEach(status.conditions, `${PATH}.conditions`, validateCondition);
  yield* validateNomination(pod, old);
  if ((status.observedGeneration ?? 0) < 0)
    yield invalid(`${PATH}.observedGeneration`, status.observedGeneration, NOT_NEGATIVE);
  yield* immutable(`${PATH}.qosClass`, status.qosClass ?? '', before.qosClass ?? '');
  yield* validateTransitions(pod, old);
  yield* validateClaimStatuses(pod);

  yield* validateAddresses(status.podIPs ?? [], before.podIPs ?? [{ ip: before.podIP }], `${PATH}.podIPs`);
  yield* validateHostAddresses(pod, old);
  for (const kind of ['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'] as const)
    for (const [container, at] of withPaths(status[kind], `${PATH}.${kind}`)) {
      if (container.user?.linux !== undefined)
        yield* validateUser(container.user.linux, pod.spec, `${at}.user.linux`);
      if (container.allocatedResourcesStatus !== undefined)
        yield* ratcheted(validateResourceHealth(container, kind, pod, `${at}.allocatedResourcesStatus`));
    }
}

function* validateCondition({ type, observedGeneration = 0 }: PodCondition, path: string): Errors {
  if (observedGeneration < 0) yield invalid(`${path}.observedGeneration`, observedGeneration, NOT_NEGATIVE);
  if (!SYSTEM_CONDITIONS.has(type)) yield* qualifiedName(`${path}.Type`, type);
}

function* validateNomination(pod: Pod, old: Pod): Errors {
  const name = pod.status?.nominatedNodeName;
  if (!name || name === old.status?.nominatedNodeName) return;
  const path = `${PATH}.nominatedNodeName`;
  yield* dnsSubdomain(path, name);
  if (old.spec.nodeName) yield forbidden(path, 'may not be set on pods that are already bound to a node');
}

/** A terminated container must stay terminated, unless its restart policy allows a restart. */
function* validateTransitions(pod: Pod, old: Pod): Errors {
  const { spec } = old;
  const all = [...(spec.containers ?? []), ...(spec.initContainers ?? [])];
  const restartsAll = all.some((container) =>
    container.restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
  );
  const lists = [
    ['containerStatuses', spec.containers],
    ['initContainerStatuses', spec.initContainers],
    ['ephemeralContainerStatuses', undefined],
  ] as const;
  for (const [kind, containers] of lists) {
    if (restartsAll && containers !== undefined) continue;
    for (const [index, before] of (old.status?.[kind] ?? []).entries()) {
      if (before.state?.terminated === undefined) continue;
      const after = pod.status?.[kind]?.find(({ name }) => name === before.name);
      if (after === undefined || after.state?.terminated !== undefined) continue;
      const container = containers?.find(({ name }) => name === before.name);
      if (container !== undefined && mayRestart(container, spec, before)) continue;
      yield forbidden(`${PATH}.${kind}[${index}].state`, 'may not be transitioned to non-terminated state');
    }
  }
}

function mayRestart(container: Container, spec: PodSpec, { state }: ContainerStatus): boolean {
  const exitCode = state?.terminated?.exitCode ?? 0;
  for (const { exitCodes } of container.restartPolicyRules ?? []) {
    const isListed = exitCodes?.values?.includes(exitCode) === true;
    if (exitCodes !== undefined && isListed === (exitCodes.operator === 'In')) return true;
  }
  const policy = container.restartPolicy ?? spec.restartPolicy;
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

type Addresses = readonly { readonly ip?: string | undefined }[];

/** Validates a list of IP addresses, which may contain at most one address per IP family. */
function* validateAddresses(list: Addresses, old: Addresses, path: string): Iterable<FieldError> {
  const known = old.flatMap(({ ip }) => ip ?? []);
  for (const [index, { ip }] of list.entries()) yield* ipAddress(`${path}[${index}]`, ip, known);
  if (list.length < 2) return;
  const families = new Set(list.map(({ ip = '' }) => addressFamily(ip)));
  if (list.length > 2 || families.size < 2)
    yield invalid(path, list, 'may specify no more than one IP for each IP family');
}

function* validateHostAddresses({ status }: Pod, old: Pod): Errors {
  const list = status?.hostIPs ?? [];
  if (list.length === 0) return;
  const first = list[0]?.ip;
  if (status?.hostIP !== first)
    yield* ratcheted([invalid(`${PATH}.hostIPs[0].ip`, first, 'must be equal to `hostIP`')]);

  yield* validateAddresses(list, old.status?.hostIPs ?? [], `${PATH}.hostIPs`);
}

/** An image may specify a higher user ID than a security context can. */
const UID_MAX = 2 ** 32 - 1;

type LinuxUser = NonNullable<NonNullable<ContainerStatus['user']>['linux']>;

function* validateUser({ uid, gid, supplementalGroups }: LinuxUser, { os }: PodSpec, path: string): Errors {
  if (os?.name === 'windows') yield* ratcheted([forbidden(path, 'cannot be set for a windows pod')]);
  if (uid < 0 || uid > UID_MAX)
    yield invalid(`${path}.uid`, uid, `must be between 0 and ${UID_MAX}, inclusive`);
  yield* userId(`${path}.gid`, gid);
  for (const [index, group] of (supplementalGroups ?? []).entries())
    yield* userId(`${path}.supplementalGroups[${index}]`, group);
}
