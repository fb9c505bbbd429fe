/**
 * Maps the CPUs and NUMA nodes of a Kubernetes node to those of the host machine. The Kubernetes node may
 * declare fewer or more CPUs than the machine has.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type CpuSet, formatCpuSet, parseCpuSet, sorted } from '../../core/cpu-set.ts';
import { namesIn, textOrEmpty } from '../../files.ts';
import { type Cpu, type CpuTopology, flatTopology } from './core/cpu-topology.ts';

export interface NodeCpus {
  readonly topology: CpuTopology;
  /**
   * Converts the node's CPU IDs to the corresponding CPU IDs of the host machine, and returns them in the
   * kernel's CPU list format.
   */
  toMachine(cpus: CpuSet): string;
}

/**
 * Maps a node's CPUs to the machine's. Different nodes get different physical CPUs as long as there are
 * enough. If a node declares more CPUs than the machine has, several of them map to the same physical CPU. A
 * node whose share would lack one of its `reserved` CPUs gets the machine's first CPUs instead, so that a
 * setting such as `--reserved-cpus=0` works on every node.
 */
export function nodeCpus(machine: CpuTopology, count: number, nodeName: string, reserved?: CpuSet): NodeCpus {
  if (count > machine.length) {
    const ids = machine.map(({ id }) => id);
    return {
      topology: flatTopology(count),
      toMachine: (cpus) => formatCpuSet(new Set([...cpus].flatMap((cpu) => ids[cpu % ids.length] ?? []))),
    };
  }
  // Derive the node's index from its name. For example, `node-2` is the second node.
  const index = Math.max(0, Number(/(\d{1,4})$/.exec(nodeName)?.[1] ?? 1) - 1);
  const first = (index * count) % machine.length;
  const share = [...machine, ...machine].slice(first, first + count);
  const hasReserved = reserved?.isSubsetOf(new Set(share.map(({ id }) => id))) ?? true;
  return { topology: hasReserved ? share : machine.slice(0, count), toMachine: formatCpuSet };
}

/** Reads the topology of the CPUs that this process may use. */
export async function machineTopology(sys = '/sys/devices/system'): Promise<CpuTopology> {
  // Hollow nodes also run on macOS, which has none of these files.
  const status = await textOrEmpty('/proc/self/status');
  const allowed = parseCpuSet(/^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1] ?? '0');
  const numaNodes = await numaNodeCpus(sys);
  return Promise.all(
    sorted(allowed).map(async (id): Promise<Cpu> => {
      const read = (name: string) => textOrEmpty(join(sys, `cpu/cpu${id}/topology`, name));
      const threads = parseCpuSet(await read('thread_siblings_list'));
      return {
        id,
        core: Math.min(id, ...threads),
        socket: Math.max(0, Number(await read('physical_package_id'))),
        numaNode: numaNodes.find(([, cpus]) => cpus.has(id))?.[0] ?? 0,
      };
    }),
  );
}

async function numaNodeCpus(sys: string): Promise<readonly (readonly [number, CpuSet])[]> {
  const names = await namesIn(join(sys, 'node')); // missing on kernels without NUMA
  const ids = names.flatMap((name) => /^node(\d+)$/.exec(name)?.[1] ?? []).map(Number);
  return Promise.all(
    ids.map(
      async (id) => [id, parseCpuSet(await readFile(join(sys, `node/node${id}/cpulist`), 'utf8'))] as const,
    ),
  );
}
