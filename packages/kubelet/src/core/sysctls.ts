/** Decides which kernel parameters pods may set on this node. Upstream: `kubelet/sysctl`. */
import type { Refusal } from './admission.ts';
import type { PodObject } from './types.ts';

/** The safe sysctls, which cannot affect other pods or the node. */
const SAFE = [
  /^kernel\.shm_rmid_forced$/,
  /^net\.ipv4\.(ip_local_port_range|ip_local_reserved_ports|ip_unprivileged_port_start|ping_group_range)$/,
  /^net\.ipv4\.tcp_(syncookies|fin_timeout|keepalive_(time|intvl|probes)|rmem|wmem)$/,
  /^net\.ipv4\.tcp_(notsent_lowat|slow_start_after_idle)$/,
];
const OF_IPC_NAMESPACE = /^(kernel\.(sem|shm(all|max|mni|_rmid_forced)?|msg(max|mnb|mni)?)$|fs\.mqueue\.)/;

/**
 * Returns the sysctl name with dots as separators. If the name's first separator is a slash, its dots and
 * slashes are swapped.
 */
export function sysctlName(name: string): string {
  return /^[^./]*\//.test(name) ? name.replaceAll(/[./]/g, (sign) => (sign === '.' ? '/' : '.')) : name;
}

function namespaceOf(name: string): 'Net' | 'IPC' | 'UTS' | 'User' | undefined {
  if (name.startsWith('net.')) return 'Net';
  if (name.startsWith('user.')) return 'User';
  if (name === 'kernel.domainname') return 'UTS';
  return OF_IPC_NAMESPACE.test(name) ? 'IPC' : undefined;
}

/** Reports whether the sysctl is in a namespace that the pod shares with the node. */
function affectsNode({ spec }: PodObject, name: string): boolean {
  const { hostNetwork = false, hostIPC = false, hostUsers = true } = spec;
  return { Net: hostNetwork, UTS: hostNetwork, IPC: hostIPC, User: hostUsers }[namespaceOf(name) ?? 'IPC'];
}

/** Parses `defaultPodSysctls`, given as `name=value`. Throws for a sysctl that is not namespaced. */
export function parseDefaultSysctls(settings: readonly string[]): Record<string, string> {
  const sysctls: Record<string, string> = {};
  for (const setting of settings) {
    const [, given = setting, value] = /^([a-z0-9][-\w./]*)=(.*)$/s.exec(setting) ?? [];
    const name = sysctlName(given);
    const invalid = (why: string) => new Error(`defaultPodSysctls: "${given}" ${why}`);
    if (value === undefined) throw invalid('is not a valid sysctl name with a value');
    if (namespaceOf(name) === undefined) throw invalid('is not known to be namespaced');
    if (name in sysctls) throw invalid('is a duplicate');
    sysctls[name] = value;
  }
  return sysctls;
}

/** Returns the pod's own sysctls, and those of the node's defaults that would affect only this pod. */
export function podSysctls(
  pod: PodObject,
  defaults: Readonly<Record<string, string>>,
): Record<string, string> {
  return Object.fromEntries([
    ...Object.entries(defaults).filter(([name]) => !affectsNode(pod, name)),
    ...(pod.spec.securityContext?.sysctls ?? []).map(({ name, value }) => [sysctlName(name), value] as const),
  ]);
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
export function sysctlRefusal(pod: PodObject, allowed: readonly string[]): Refusal | undefined {
  for (const name of (pod.spec.securityContext?.sysctls ?? []).map((sysctl) => sysctlName(sysctl.name))) {
    const refusal = (why: string) => ({
      reason: 'SysctlForbidden',
      message: `forbidden sysctl: "${name}" ${why}`,
    });
    const matches = (pattern: string) =>
      pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
    if (!SAFE.some((safe) => safe.test(name)) && !allowed.some(matches)) return refusal('not allowlisted');
    if (affectsNode(pod, name)) return refusal(`not allowed with host ${namespaceOf(name)} enabled`);
  }
  return undefined;
}
