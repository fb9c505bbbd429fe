import type { PodSpec } from '@kubelab/api';
import { type Check, contextsOf, quoted, settersOf, sortedSet } from '../check.ts';

type Options = NonNullable<NonNullable<PodSpec['securityContext']>['seLinuxOptions']>;

/** Only the container SELinux types are allowed, and the SELinux user and role must not be set. */
export const seLinuxOptions: Check = {
  id: 'seLinuxOptions',
  level: 'baseline',
  since: 0,
  violation(pod, minor) {
    const types = [
      '',
      'container_t',
      'container_init_t',
      'container_kvm_t',
      ...(minor >= 31 ? ['container_engine_t'] : []),
    ];
    const isBad = ({ type = '', user, role }: Options) =>
      !types.includes(type) || Boolean(user) || Boolean(role);
    const all = contextsOf(pod)
      .flatMap((context) => context.seLinuxOptions ?? [])
      .filter(isBad);
    if (all.length === 0) return undefined;

    const badTypes = sortedSet(all.map(({ type = '' }) => type).filter((type) => !types.includes(type)));
    const what = [
      ...(badTypes.length === 0 ? [] : [`${badTypes.length === 1 ? 'type' : 'types'} ${quoted(badTypes)}`]),
      ...(all.some(({ user }) => user) ? ['user may not be set'] : []),
      ...(all.some(({ role }) => role) ? ['role may not be set'] : []),
    ];
    const setters = settersOf(pod, (context) => isBad(context.seLinuxOptions ?? {}));
    const detail = `${setters.join(' and ')} set forbidden securityContext.seLinuxOptions: ${what.join('; ')}`;
    return { reason: 'seLinuxOptions', detail };
  },
};
