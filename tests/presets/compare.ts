/**
 * Compares the facts about a lab with those about the real cluster, and with the list of known differences.
 */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

export const PRESETS = ['kubeadm', 'minikube', 'docker-desktop', 'kind'] as const;
export type Preset = (typeof PRESETS)[number];

interface RealCluster {
  readonly topics?: readonly string[];
  readonly controlPlane: string;
  readonly nodes: readonly string[];
  readonly fromKubeadm: string;
  readonly sources: readonly { readonly source: string; readonly facts: readonly string[] }[];
}

export interface Difference {
  readonly in: readonly Preset[];
  readonly what: string;
  readonly why: string;
  /**
   * Patterns for the facts that only the real cluster has, and for those that only the lab has. `*` matches
   * any text.
   */
  readonly missing?: readonly string[];
  readonly extra?: readonly string[];
}

const read = (file: string): unknown => parse(readFileSync(new URL(file, import.meta.url), 'utf8'));

export const DIFFERENCES = read('differences.yaml') as readonly Difference[];
export const REAL = read('real/clusters.yaml') as Record<Preset, RealCluster> & {
  kubelet: { labels: string[] };
};

export function realFacts(preset: Preset): string[] {
  const { controlPlane, nodes, fromKubeadm, sources } = REAL[preset];
  return [
    ...(read('real/kubeadm-init.yaml') as string[])
      .filter((fact) => new RegExp(fromKubeadm).test(fact))
      .map((fact) => fact.replaceAll('controlplane', controlPlane)),
    ...nodes.flatMap((node) =>
      REAL.kubelet.labels.map((label) => `Node ${node}: label ${label.replace('NODE', node)}`),
    ),
    ...sources.flatMap(({ facts }) => facts),
  ];
}

/** Returns a line for each difference that is not listed, and for each listed one that does not exist. */
export function compare(preset: Preset, labFacts: readonly string[], differences = DIFFERENCES): string[] {
  const { topics } = REAL[preset];
  const topicOf = (fact: string) => (fact.includes('of the user: context') ? 'context' : fact.split(' ')[0]);
  const lab = new Set(labFacts.filter((fact) => topics?.includes(topicOf(fact) ?? '') ?? true));
  const real = new Set(realFacts(preset));
  const found = { missing: [...real.difference(lab)], extra: [...lab.difference(real)] };
  const listed = differences.filter((each) => each.in.includes(preset));

  return (['missing', 'extra'] as const).flatMap((side) => {
    const patterns = listed.flatMap((each) => each[side] ?? []);
    return [
      ...found[side]
        .filter((fact) => !patterns.some((pattern) => matches(pattern, fact)))
        .map((fact) => `not listed as ${side}: ${fact}`),
      ...patterns
        .filter((pattern) => !found[side].some((fact) => matches(pattern, fact)))
        .map((pattern) => `no longer ${side}: ${pattern}`),
    ];
  });
}

function matches(pattern: string, fact: string): boolean {
  const parts = pattern.split('*').map((part) => part.replaceAll(/\W/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`).test(fact);
}
