import { statfs } from 'node:fs/promises';
import { cpus, hostname, release, totalmem } from 'node:os';
import { dirname } from 'node:path';
import { type NodeDns, parseResolvConf } from '@kubelab/api/pod-dns';
import { harmless, hasCode } from '@kubelab/component-base/errors';
import type { SystemInfo } from '../core/node-status.ts';
import { ARCH } from '../core/runtime.ts';
import { textOrEmpty } from '../files.ts';
import type { KubeletFlags } from '../flags.ts';
import { isInUserNamespace, lowestOomScore } from './user-namespace.ts';

/** Information about the machine that the kubelet collects at startup. */
export interface Machine {
  readonly nodeName: string;
  readonly system: SystemInfo;
  /** The machine's detected resources. They are used for any resource whose capacity is not set by a flag. */
  readonly capacity: Readonly<Record<string, string>>;
  /** The node's own resolv.conf. */
  readonly nodeDns: NodeDns | undefined;
  /** The lowest OOM score that the node may assign. */
  readonly oomScoreMin: number;
}

export async function readMachine(flags: KubeletFlags): Promise<Machine> {
  const nodeDns = {
    ...parseResolvConf(await textOrEmpty(flags['resolv-conf'])),
    forwarder: flags['dns-forwarder'],
  };
  const searches = flags['dns-search']?.filter((domain) => domain !== '.');
  return {
    nodeName: flags['hostname-override'] ?? hostname().toLowerCase(),
    system: await systemInfo(),
    capacity: await machineCapacity(flags['root-dir']),
    nodeDns: searches === undefined ? nodeDns : { ...nodeDns, searches, isChanged: true },
    oomScoreMin: await lowestOomScore(),
  };
}

export async function systemInfo(): Promise<SystemInfo> {
  const [machineId = '', bootId = '', systemUuid = '', osRelease = ''] = await Promise.all(
    [
      '/etc/machine-id',
      '/proc/sys/kernel/random/boot_id',
      '/sys/class/dmi/id/product_uuid',
      '/etc/os-release',
    ].map((path) => textOrEmpty(path).catch(harmless('these only describe the node, and some need root'))),
  );
  const swapKib = Number(/^SwapTotal: +(\d+)/m.exec(await textOrEmpty('/proc/meminfo'))?.[1] ?? 0);
  return {
    machineId,
    swapBytes: swapKib * 1024,
    bootId,
    systemUuid: systemUuid === '' ? machineId : systemUuid,
    kernelVersion: release(),
    osImage: /^PRETTY_NAME="?([^"\n]*)"?$/m.exec(osRelease)?.[1] ?? 'Linux',
    os: 'linux',
    arch: ARCH,
    isInUserNamespace: await isInUserNamespace(),
  };
}

/**
 * Returns the machine's capacity. Ephemeral storage is the size of the disk that contains `rootDir`, which
 * pods share.
 */
async function machineCapacity(rootDir: string): Promise<Record<string, string>> {
  const disk = await diskBytes(rootDir);
  return {
    cpu: String(cpus().length),
    ...(disk === undefined ? {} : { 'ephemeral-storage': String(disk) }),
    'hugepages-1Gi': '0',
    'hugepages-2Mi': '0',
    memory: `${Math.floor(totalmem() / 1024)}Ki`,
    pods: '110',
  };
}

/**
 * Returns the size of the disk that holds `path`. If the path does not exist yet, its nearest existing parent
 * folder is used.
 */
async function diskBytes(path: string): Promise<number | undefined> {
  try {
    const { blocks, bsize } = await statfs(path);
    return blocks * bsize;
  } catch (error) {
    if (!hasCode(error, 'ENOENT', 'EACCES')) throw error;
    return dirname(path) === path ? undefined : diskBytes(dirname(path));
  }
}
