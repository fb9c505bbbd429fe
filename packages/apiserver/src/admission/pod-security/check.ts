import type { Container, PodSpec } from '@kubelab/api';
import type { Level } from './policy.ts';

/** The object to check: a pod or a pod template. */
export interface PodLike {
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: PodSpec;
}

export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

/** One rule of the Pod Security Standards. */
export interface Check {
  /** Upstream's ID of the check. Error messages list violations in order of ID. */
  readonly id: string;
  readonly level: Exclude<Level, 'privileged'>;
  /** Minor version of Kubernetes 1.x in which the check was introduced. */
  readonly since: number;
  /** The less strict check that this one replaces. */
  readonly replaces?: string;
  /**
   * Checks the pod against the rules of Kubernetes 1.`minor`. The version is needed because the rules differ
   * between releases.
   */
  violation(pod: PodLike, minor: number): Violation | undefined;
}

export function containersOf({ spec }: PodLike): Container[] {
  return [
    ...(spec.initContainers ?? []),
    ...spec.containers,
    ...((spec.ephemeralContainers ?? []) as Container[]),
  ];
}

/** Returns the names of the containers whose security context matches the predicate. */
export function containersWith(
  pod: PodLike,
  isMeant: (context: NonNullable<Container['securityContext']>) => boolean,
): string[] {
  return containersOf(pod).flatMap(({ name, securityContext }) =>
    isMeant(securityContext ?? {}) ? [name] : [],
  );
}

/** Formats names for an error message, such as `container "a"` or `containers "a", "b"`. */
export function named(word: string, names: readonly string[]): string {
  return `${plural(word, names.length)} ${quoted(names)}`;
}

export function plural(word: string, count: number): string {
  return count === 1 ? word : `${word}s`;
}

export function quoted(texts: readonly string[]): string {
  return texts.map((text) => `"${text}"`).join(', ');
}

export function sortedSet(texts: readonly string[]): string[] {
  return [...new Set(texts)].toSorted();
}

type AnyContext = NonNullable<PodSpec['securityContext'] | Container['securityContext']>;

/**
 * Names the parts of a pod whose security context matches the predicate, for error messages: `pod`,
 * `containers "a", "b"`, or both.
 */
export function settersOf(pod: PodLike, isMeant: (context: AnyContext) => boolean): string[] {
  const names = containersWith(pod, isMeant);
  const ofPod = isMeant(pod.spec.securityContext ?? {}) ? ['pod'] : [];
  return names.length === 0 ? ofPod : [...ofPod, named('container', names)];
}

export function contextsOf(pod: PodLike): AnyContext[] {
  return [pod.spec, ...containersOf(pod)].map(({ securityContext }) => securityContext ?? {});
}

/**
 * Finds security contexts whose profile type is neither RuntimeDefault nor Localhost. Returns where they are
 * (the pod or its containers) and the types that they set.
 */
export function forbiddenProfiles(pod: PodLike, field: 'appArmorProfile' | 'seccompProfile') {
  const isBad = ({ [field]: profile }: AnyContext) =>
    profile?.type !== undefined && profile.type !== 'RuntimeDefault' && profile.type !== 'Localhost';
  const bad = contextsOf(pod).filter(isBad);
  return { setters: settersOf(pod, isBad), values: sortedSet(bad.map((one) => one[field]?.type ?? '')) };
}

/**
 * Returns whether the pod counts as a Windows pod. Such pods are exempt from the capability, seccomp and
 * set-user-ID checks, because Windows lacks those features.
 */
export function isWindows({ spec }: PodLike, minor: number): boolean {
  return minor >= 25 && spec.os?.name === 'windows';
}

/**
 * Returns whether checks may be relaxed because the pod runs in a user namespace, where root has no
 * privileges on the node.
 */
export function isInUserNamespace({ spec }: PodLike, minor: number): boolean {
  return minor >= 35 && spec.hostUsers === false;
}
