/** Decides which kernel parameters pods may set on this node. Upstream: `kubelet/sysctl`. */
import type { Refusal } from './admission.ts';
import type { PodObject } from './types.ts';

/** The safe sysctls, which cannot affect other pods or the node. */
const SAFE = [
  /^kernel\.shm_rmid_forced$/,
  /^net\.ipv4\.(ip_local_port_range|ip_local_reserved_ports|ip_unprivileged_port_start|ping_group_range)$/,
  /^net\.ipv4\.tcp_(syncookies|fin_timeout|keepalive_(time|intvl|probes)|rmem|wmem)$/,
];
const OF_IPC_NAMESPACE = /^(kernel\.(sem|shm(all|max|mni|_rmid_forced)?|msg(max|mnb|mni)?)$|fs\.mqueue\.)/;

/**
 * Returns the sysctl name with dots as separators. If the name's first separator is a slash, its dots and
 * slashes are swapped.
 */
export function sysctlName(name: string): string {
  return /^[^./]*\//.test(name) ? name.replaceAll(/[./]/g, (sign) => (sign === '.' ? '/' : '.')) : name;
}

function namespaceOf(name: string): 'Net' | 'IPC' | undefined {
  if (name.startsWith('net.')) return 'Net';
  return OF_IPC_NAMESPACE.test(name) ? 'IPC' : undefined;
}

/**
 * Parses `--allowed-unsafe-sysctls`. Throws for a sysctl that is not namespaced, because setting it would
 * affect the whole node.
 */
export function parseAllowedSysctls(patterns: readonly string[]): string[] {
  return patterns.map(sysctlName).map((pattern) => {
    const name = pattern.replace(/\*$/, '');
    if (name.includes('*') || namespaceOf(name) === undefined)
      throw new Error(`--allowed-unsafe-sysctls: the sysctls "${name}" are not known to be namespaced`);
    return pattern;
  });
}

/**
 * Rejects a pod that sets a sysctl that is not allowed. `allowed` contains sysctl names, and prefixes that
 * end with `*`.
 */
export function sysctlRefusal({ spec }: PodObject, allowed: readonly string[]): Refusal | undefined {
  for (const name of (spec.securityContext?.sysctls ?? []).map((sysctl) => sysctlName(sysctl.name))) {
    const refusal = (why: string) => ({
      reason: 'SysctlForbidden',
      message: `forbidden sysctl: "${name}" ${why}`,
    });
    const matches = (pattern: string) =>
      pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
    if (!SAFE.some((safe) => safe.test(name)) && !allowed.some(matches)) return refusal('not allowlisted');
    const namespace = namespaceOf(name) ?? 'IPC';
    if ((namespace === 'Net' ? spec.hostNetwork : spec.hostIPC) === true)
      return refusal(`not allowed with host ${namespace} enabled`);
  }
  return undefined;
}
