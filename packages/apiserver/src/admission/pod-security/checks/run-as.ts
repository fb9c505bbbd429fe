import { type Check, containersWith, isInUserNamespace, named, settersOf } from '../check.ts';

export const runAsNonRoot: Check = {
  id: 'runAsNonRoot',
  level: 'restricted',
  since: 0,
  violation(pod, minor) {
    if (isInUserNamespace(pod, minor)) return undefined;
    const reason = 'runAsNonRoot != true';
    const setters = settersOf(pod, (context) => context.runAsNonRoot === false);
    if (setters.length > 0)
      return { reason, detail: `${setters.join(' and ')} must not set securityContext.runAsNonRoot=false` };
    if (pod.spec.securityContext?.runAsNonRoot === true) return undefined;
    const silent = containersWith(pod, (context) => context.runAsNonRoot === undefined);
    if (silent.length === 0) return undefined;
    return {
      reason,
      detail: `pod or ${named('container', silent)} must set securityContext.runAsNonRoot=true`,
    };
  },
};

export const runAsUser: Check = {
  id: 'runAsUser',
  level: 'restricted',
  since: 23,
  violation(pod, minor) {
    if (isInUserNamespace(pod, minor)) return undefined;
    const setters = settersOf(pod, (context) => context.runAsUser === 0);
    if (setters.length === 0) return undefined;
    return { reason: 'runAsUser=0', detail: `${setters.join(' and ')} must not set runAsUser=0` };
  },
};
