import { docker } from '@kubelab/lab/docker';
import { podsOfMember } from '../core/member-pods.ts';
import { type Container, kindOf, shownMember } from './list.ts';
import type { MemberUsage } from '../control/member-usage.ts';

const UNITS: Readonly<Record<string, number>> = { B: 1, KiB: 1024, MiB: 1024 ** 2, GiB: 1024 ** 3 };

/**
 * The usage of members that are containers, as their engine measures it. A node's container also holds the pods of that node, so it says
 * nothing about the node's own processes.
 */
export async function usageOfContainers(containers: readonly Container[]): Promise<MemberUsage[]> {
  const measured = containers
    .filter(({ member, state }) => state === 'running' && kindOf(member) !== 'node')
    .flatMap((one) => podsOfMember(shownMember(one), () => []).map(({ pod }) => ({ id: one.id, pod })));
  if (measured.length === 0) return [];
  const format = '{{.ID}}|{{.CPUPerc}}|{{.MemUsage}}';
  const text = await docker('stats', '--no-stream', '--format', format, ...measured.map(({ id }) => id));
  const found = [...parseStats(text)];
  return measured.flatMap(({ id, pod: { metadata, spec } }) => {
    const usage = found.find(([short]) => id.startsWith(short))?.[1];
    const container = spec.containers[0]?.name ?? '';
    if (usage === undefined) return [];
    // Members that share a container get equal parts of it.
    const part = (whole: number) => Math.round(whole / measured.filter((each) => each.id === id).length);
    const [cpuNanoCores, memoryBytes] = [part(usage.cpuNanoCores), part(usage.memoryBytes)];
    return [{ pod: metadata.name, container, cpuNanoCores, memoryBytes }];
  });
}

/** Parses lines such as `3f4e…|12.50%|59.4MiB / 7.6GiB`. */
export function parseStats(
  text: string,
): ReadonlyMap<string, Pick<MemberUsage, 'cpuNanoCores' | 'memoryBytes'>> {
  return new Map(
    text.split('\n').flatMap((line) => {
      const [, id, percent, amount, unit = ''] =
        /^([0-9a-f]+)\|([\d.]+)%\|([\d.]+)([KMG]?i?B)/.exec(line) ?? [];
      if (id === undefined) return [];
      const memoryBytes = Math.round(Number(amount) * (UNITS[unit] ?? 1));
      return [[id, { cpuNanoCores: Math.round(Number(percent) * 1e7), memoryBytes }] as const];
    }),
  );
}
