import { type Check, forbiddenProfiles, plural, quoted } from '../check.ts';

const ANNOTATION = 'container.apparmor.security.beta.kubernetes.io/';

/** If the node supports AppArmor, no container may run without a profile. */
export const appArmorProfile: Check = {
  id: 'appArmorProfile',
  level: 'baseline',
  since: 0,
  violation(pod) {
    const { setters, values } = forbiddenProfiles(pod, 'appArmorProfile');
    const annotations = Object.entries(pod.annotations)
      .filter(
        ([key, value]) => key.startsWith(ANNOTATION) && !/^$|^runtime\/default$|^localhost\//.test(value),
      )
      .map(([key, value]) => `${key}="${value}"`)
      .toSorted();
    if (annotations.length > 0) setters.push(plural('annotation', annotations.length));
    if (setters.length === 0) return undefined;
    const all = [...values, ...annotations];
    return {
      reason: plural('forbidden AppArmor profile', all.length),
      detail: `${setters.join(' and ')} must not set AppArmor profile type to ${quoted(all)}`,
    };
  },
};
