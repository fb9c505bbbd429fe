import { splitList } from '@kubelab/component-base/ip';

/** Sets of CPUs in the kernel's list format: `0-3,8`. */
export type CpuSet = ReadonlySet<number>;

/** Parses a CPU list such as `0-3,8`. Throws if the text is invalid. */
export function parseCpuSet(text: string): CpuSet {
  const found = new Set<number>();
  for (const part of splitList(text)) {
    const [, first = '', last = first] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(part) ?? [];
    if (first === '' || Number(last) < Number(first))
      throw new Error(`"${text}" is not a list of CPUs such as 0-3,8`);
    for (let id = Number(first); id <= Number(last); id++) found.add(id);
  }
  return found;
}

export function formatCpuSet(cpus: CpuSet): string {
  const ranges: [number, number][] = [];
  for (const id of sorted(cpus)) {
    const last = ranges.at(-1);
    if (last?.[1] === id - 1) last[1] = id;
    else ranges.push([id, id]);
  }
  return ranges.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`)).join(',');
}

export function sorted(cpus: Iterable<number>): number[] {
  return [...cpus].toSorted((a, b) => a - b);
}

export function union(...sets: readonly CpuSet[]): CpuSet {
  return new Set(sets.flatMap((cpus) => [...cpus]));
}
