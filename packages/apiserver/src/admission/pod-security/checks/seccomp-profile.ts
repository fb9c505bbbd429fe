import {
  type Check,
  containersOf,
  containersWith,
  forbiddenProfiles,
  isWindows,
  named,
  plural,
  type PodLike,
  quoted,
  type Violation,
} from '../check.ts';

const POD_ANNOTATION = 'seccomp.security.alpha.kubernetes.io/pod';
const CONTAINER_ANNOTATION = 'container.seccomp.security.alpha.kubernetes.io/';
const reason = 'seccompProfile';

/**
 * The seccomp profile must not turn off system call filtering. Up to policy version 1.18, the profile is read
 * from annotations.
 */
export const seccompProfileBaseline: Check = {
  id: 'seccompProfile_baseline',
  level: 'baseline',
  since: 0,
  violation: (pod, minor) => (minor < 19 ? inAnnotations(pod) : explicit(pod)),
};

export const seccompProfileRestricted: Check = {
  id: 'seccompProfile_restricted',
  level: 'restricted',
  since: 19,
  replaces: 'seccompProfile_baseline',
  violation(pod, minor) {
    if (isWindows(pod, minor)) return undefined;
    const found = explicit(pod);
    if (found !== undefined || pod.spec.securityContext?.seccompProfile !== undefined) return found;
    const silent = containersWith(pod, ({ seccompProfile }) => seccompProfile === undefined);
    if (silent.length === 0) return undefined;
    const wanted = 'must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"';
    return { reason, detail: `pod or ${named('container', silent)} ${wanted}` };
  },
};

function explicit(pod: PodLike): Violation | undefined {
  const { setters, values } = forbiddenProfiles(pod, 'seccompProfile');
  if (setters.length === 0) return undefined;
  const detail = `${setters.join(' and ')} must not set securityContext.seccompProfile.type to ${quoted(values)}`;
  return { reason, detail };
}

function inAnnotations(pod: PodLike): Violation | undefined {
  const keys = [POD_ANNOTATION, ...containersOf(pod).map(({ name }) => CONTAINER_ANNOTATION + name)];
  const bad = keys
    .filter(
      (key) => !/^(?:runtime|docker)\/default$|^localhost\//.test(pod.annotations[key] ?? 'runtime/default'),
    )
    .map((key) => `${key}="${pod.annotations[key]}"`)
    .toSorted();
  if (bad.length === 0) return undefined;
  return { reason, detail: `forbidden ${plural('annotation', bad.length)} ${bad.join(', ')}` };
}
