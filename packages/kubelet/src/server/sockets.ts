/**
 * Lists the sockets on which a pod listens. They come from the kernel's tables, so nothing runs in the pod.
 */
import { readFile } from 'node:fs/promises';
import { endianness } from 'node:os';
import { expecting } from '@kubelab/component-base/errors';
import { formatIp } from '@kubelab/component-base/ip';
import { ignoreNotFound, type Runtime } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';

/** The kernel's state of a socket that accepts any client: LISTEN for TCP, and unconnected for UDP. */
const OPEN_STATES = { TCP: '0A', UDP: '07' } as const;

/** Answers `/sockets/{namespace}/{pod}`, which is kubelab's own endpoint. */
export async function podSockets(runtime: Pick<Runtime, 'listPods' | 'containerPid'>, pod: PodObject) {
  if (runtime.containerPid === undefined) return { unknown: 'its node is hollow and runs no programs' };
  const { containers } = await runtime.listPods(pod.metadata.uid);
  for (const { id } of containers.filter(({ state }) => state === 'running')) {
    const pid = (await runtime.containerPid(id).catch(ignoreNotFound)) ?? 0;
    const sockets = await socketsSeenBy(pid);
    // The process may have exited meanwhile, or the engine may report a PID of another PID namespace.
    if (!(await procFile(pid, 'cgroup')).includes(id)) continue;
    // Runtimes such as gVisor and Kata have a network stack of their own.
    if (sockets.length === 0 && pod.spec.runtimeClassName !== undefined)
      return { unknown: `its RuntimeClass ${pod.spec.runtimeClassName} may hide them from the node` };
    return { sockets };
  }
  return { unknown: 'the kubelet finds no running process in it' };
}

/** Lists the listening sockets in a process's network namespace. */
export async function socketsSeenBy(pid: number) {
  const found = new Map<string, { protocol: string; address: string; port: number }>();
  for (const [protocol, open] of Object.entries(OPEN_STATES))
    for (const suffix of ['', '6']) {
      const table = await procFile(pid, `net/${protocol.toLowerCase()}${suffix}`);
      for (const [, hex = '', port = '', state] of table.matchAll(/^ *\d+: (\w+):(\w+) \S+ (\w+)/gm))
        if (state === open)
          found.set(protocol + hex + port, { protocol, address: addressOf(hex), port: Number(`0x${port}`) });
    }
  return [...found.values()].sort((a, b) => a.port - b.port);
}

/** The file is missing if the process has exited, or if it is an IPv6 table and the kernel has no IPv6. */
async function procFile(pid: number, name: string): Promise<string> {
  return (await readFile(`/proc/${pid}/${name}`, 'utf8').catch(expecting('ENOENT', 'ESRCH', 'EINVAL'))) ?? '';
}

function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  // Java, for example, binds to an IPv4 address in its IPv6 form: ::ffff:127.0.0.1.
  const digits = bytes.toString('hex').replace(/^0{20}ffff/, '');
  return formatIp({ family: digits.length === 8 ? 'IPv4' : 'IPv6', value: BigInt(`0x${digits}`) });
}
