import {
  type Check,
  containersOf,
  containersWith,
  isInUserNamespace,
  isWindows,
  named,
  type PodLike,
  quoted,
  settersOf,
  sortedSet,
} from '../check.ts';

export const privileged: Check = {
  id: 'privileged',
  level: 'baseline',
  since: 0,
  violation(pod) {
    const names = containersWith(pod, (context) => context.privileged === true);
    if (names.length === 0) return undefined;
    return {
      reason: 'privileged',
      detail: `${named('container', names)} must not set securityContext.privileged=true`,
    };
  },
};

/** No process may get more privileges than its parent, for example by set-user-ID programs. */
export const allowPrivilegeEscalation: Check = {
  id: 'allowPrivilegeEscalation',
  level: 'restricted',
  since: 8,
  violation(pod, minor) {
    if (isWindows(pod, minor)) return undefined;
    const names = containersWith(pod, (context) => context.allowPrivilegeEscalation !== false);
    if (names.length === 0) return undefined;
    return {
      reason: 'allowPrivilegeEscalation != false',
      detail: `${named('container', names)} must set securityContext.allowPrivilegeEscalation=false`,
    };
  },
};

export const windowsHostProcess: Check = {
  id: 'windowsHostProcess',
  level: 'baseline',
  since: 0,
  violation(pod) {
    const setters = settersOf(pod, ({ windowsOptions }) => windowsOptions?.hostProcess === true);
    if (setters.length === 0) return undefined;
    const detail = `${setters.join(' and ')} must not set securityContext.windowsOptions.hostProcess=true`;
    return { reason: 'hostProcess', detail };
  },
};

const unmasked = (pod: PodLike) => {
  const names = containersWith(pod, (context) => (context.procMount ?? 'Default') !== 'Default');
  if (names.length === 0) return undefined;
  const all = containersOf(pod).map(({ securityContext }) => securityContext?.procMount ?? 'Default');
  const types = quoted(sortedSet(all.filter((type) => type !== 'Default')));
  const detail = `${named('container', names)} must not set securityContext.procMount to ${types}`;
  return { reason: 'procMount', detail };
};

/** `/proc` must keep the default masks, which hide the node's sensitive paths. */
export const procMount: Check = {
  id: 'procMount',
  level: 'baseline',
  since: 0,
  violation: (pod, minor) => (isInUserNamespace(pod, minor) ? undefined : unmasked(pod)),
};

export const procMountRestricted: Check = {
  id: 'procMount_restricted',
  level: 'restricted',
  since: 35,
  replaces: 'procMount',
  violation: unmasked,
};
