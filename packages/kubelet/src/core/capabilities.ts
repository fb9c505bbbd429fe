/**
 * Limits a container's Linux capabilities to those that its node has. The runtime would refuse to start a
 * container that requests a capability that the node lacks.
 */
import type { ContainerSecurity } from './runtime.ts';

/** All Linux capabilities, in the order in which the kernel numbers them. */
export const CAPABILITIES: readonly string[] = (
  'CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE ' +
  'NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT ' +
  'SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL ' +
  'SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE'
).split(' ');

/** Runtimes give these to every container that does not drop them. */
const DEFAULTS = (
  'CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT MKNOD ' +
  'AUDIT_WRITE SETFCAP'
).split(' ');

/**
 * Parses the capability bounding set from the text of `/proc/self/status`. Returns undefined if the text has
 * no `CapBnd` line.
 */
export function boundingSet(status: string): string[] | undefined {
  const digits = /^CapBnd:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  if (digits === undefined) return undefined;
  const mask = BigInt(`0x${digits}`);
  return CAPABILITIES.filter((_, number) => ((mask >> BigInt(number)) & 1n) === 1n);
}

type Request = Pick<ContainerSecurity, 'capabilitiesAdd' | 'capabilitiesDrop' | 'privileged'>;

export interface FittedCapabilities {
  readonly lists: Omit<Request, 'privileged'>;
  /** The capabilities that the container requests, by name or through `ALL`, but does not get. */
  readonly withheld: readonly string[];
  /** Whether the container requests one of the withheld capabilities by name. */
  readonly isNamed: boolean;
}

/**
 * Limits the requested capabilities to the `available` ones. Unknown names are passed on to the runtime. If a
 * name is both added and dropped, the drop wins, as in containerd.
 */
export function fitCapabilities(request: Request, available: readonly string[]): FittedCapabilities {
  const [added, dropped] = [request.capabilitiesAdd.map(plainName), request.capabilitiesDrop.map(plainName)];
  const missing = CAPABILITIES.filter((name) => !available.includes(name));
  const addsAll = added.includes('ALL') && !dropped.includes('ALL');
  const notDropped = (names: readonly string[]) => names.filter((name) => !dropped.includes(name));
  const without = (given: readonly string[], names: readonly string[]) =>
    given.filter((name) => !names.includes(plainName(name)));
  const named = missing.filter((name) => added.includes(name));
  // There is no need to drop a capability that the node lacks, unless it is one of the runtime's defaults.
  // The runtime may have more capabilities than the kubelet does, so it might still grant its defaults.
  const needNoDrop = missing.filter((name) => !DEFAULTS.includes(name));
  return {
    lists: {
      capabilitiesAdd: addsAll
        ? notDropped(available)
        : without(request.capabilitiesAdd, ['ALL', ...missing, ...dropped]),
      capabilitiesDrop: without(request.capabilitiesDrop, needNoDrop),
    },
    withheld: request.privileged ? missing : addsAll ? notDropped(missing) : named,
    isNamed: named.length > 0,
  };
}

function plainName(name: string): string {
  return name.toUpperCase().replace(/^CAP_/, '');
}
