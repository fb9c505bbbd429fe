import {
  type Check,
  containersOf,
  containersWith,
  isWindows,
  named,
  type PodLike,
  quoted,
  sortedSet,
} from '../check.ts';

const DEFAULT_SET = new Set(
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  ),
);

/** No capabilities may be added beyond the container runtime's defaults. */
export const capabilitiesBaseline: Check = {
  id: 'capabilities_baseline',
  level: 'baseline',
  since: 0,
  violation(pod) {
    const detail = forbidden(pod, (capability) => DEFAULT_SET.has(capability));
    return detail === undefined ? undefined : { reason: 'non-default capabilities', detail };
  },
};

/** All capabilities must be dropped, and only NET_BIND_SERVICE may be added back. */
export const capabilitiesRestricted: Check = {
  id: 'capabilities_restricted',
  level: 'restricted',
  since: 22,
  replaces: 'capabilities_baseline',
  violation(pod, minor) {
    if (isWindows(pod, minor)) return undefined;
    const keeping = containersWith(pod, ({ capabilities }) => !(capabilities?.drop ?? []).includes('ALL'));
    const details = [
      keeping.length === 0
        ? undefined
        : `${named('container', keeping)} must set securityContext.capabilities.drop=["ALL"]`,
      forbidden(pod, (capability) => capability === 'NET_BIND_SERVICE'),
    ].filter((detail) => detail !== undefined);
    return details.length === 0
      ? undefined
      : { reason: 'unrestricted capabilities', detail: details.join('; ') };
  },
};

function forbidden(pod: PodLike, isAllowed: (capability: string) => boolean): string | undefined {
  const names = containersWith(pod, ({ capabilities }) => !(capabilities?.add ?? []).every(isAllowed));
  if (names.length === 0) return undefined;
  const added = containersOf(pod).flatMap(({ securityContext }) => securityContext?.capabilities?.add ?? []);
  const capabilities = quoted(sortedSet(added.filter((capability) => !isAllowed(capability))));
  return `${named('container', names)} must not include ${capabilities} in securityContext.capabilities.add`;
}
