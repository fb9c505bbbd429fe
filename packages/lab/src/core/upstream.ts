import { UsageError } from '@kubelab/component-base';

/** The kinds of members in whose place the programs of Kubernetes and etcd can run. */
export const PARTS = ['etcd', 'apiserver', 'scheduler', 'controller-manager'] as const;
export type Part = (typeof PARTS)[number];

export const PROGRAM_NAMES: Readonly<Record<Part, string>> = {
  etcd: 'etcd',
  apiserver: 'kube-apiserver',
  scheduler: 'kube-scheduler',
  'controller-manager': 'kube-controller-manager',
};

/** An etcd cluster that is not the lab's. The files are named by absolute paths. */
export interface OutsideStore {
  readonly urls: readonly string[];
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

/** Flags that people add to the members of a kind, by name. */
export type PartArgs = Readonly<Partial<Record<Part, Readonly<Record<string, string>>>>>;

/** Whose programs make a lab's control plane, and with which further flags. A lab of kubelab's own parts has none of these fields. */
export interface PartChoices {
  /** The path of the program for each part that is upstream's. */
  readonly upstream?: Readonly<Partial<Record<Part, string>>> | undefined;
  /** A lab with such a store has no store members. */
  readonly store?: OutsideStore | undefined;
  readonly extraArgs?: PartArgs | undefined;
}

export function isPart(kind: string): kind is Part {
  return (PARTS as readonly string[]).includes(kind);
}

/** The path of upstream's program for members of this kind. Undefined if they are kubelab's. */
export function upstreamProgram({ upstream }: PartChoices, kind: string): string | undefined {
  return isPart(kind) ? upstream?.[kind] : undefined;
}

export function isUpstream(choices: PartChoices, kind: string): boolean {
  return upstreamProgram(choices, kind) !== undefined;
}

/** Reads the words of `--upstream`: parts by kubelab's names or their programs' names, `all` or `none`. */
export function readParts(words: readonly string[], where: string): Part[] {
  const parts = words.flatMap((word) => {
    if (word === 'all') return PARTS;
    if (word === 'none' && words.length === 1) return [];
    const part = PARTS.find((each) => each === word || PROGRAM_NAMES[each] === word);
    if (part !== undefined) return [part];
    throw new UsageError(
      `invalid argument "${word}" for ${where}`,
      `use any of ${PARTS.join(',')}, or all, or none`,
    );
  });
  return PARTS.filter((part) => parts.includes(part));
}

/** The message for a feature that upstream's program lacks. `what` completes "only kubelab's own …". */
export function onlyOwnPart(plan: { readonly name: string }, part: Part, what: string): string {
  return `lab "${plan.name}" runs upstream's ${PROGRAM_NAMES[part]}, and only kubelab's own ${what}`;
}

/** Flags by which the lab connects its members. Other values would break the lab, or open it to other machines. */
const SERVING = ['bind-address', 'secure-port'];
const SET_BY_LAB: Readonly<Record<Part, readonly string[]>> = {
  etcd: [
    'name',
    'data-dir',
    'config-file',
    'listen-client-urls',
    'advertise-client-urls',
    'listen-peer-urls',
    'initial-advertise-peer-urls',
    'initial-cluster',
  ],
  apiserver: [...SERVING, 'grpc-port', 'advertise-address', 'etcd-servers', 'service-cluster-ip-range'],
  scheduler: [...SERVING, 'kubeconfig', 'master', 'leader-elect-identity'],
  'controller-manager': [...SERVING, 'kubeconfig', 'master', 'leader-elect-identity', 'cluster-cidr'],
};

export function isSetByLab(part: Part, flag: string): boolean {
  // Upstream's programs read an underscore in a flag's name as a hyphen, and etcd takes one dash as well as two.
  return SET_BY_LAB[part].includes(flag.replaceAll('_', '-').replace(/^-+/, ''));
}

/** The words `--name=value` with people's flags in place of those of the same name. Admission plugins are added to the lab's. */
export function withArgs(words: readonly string[], args: Readonly<Record<string, string>> = {}): string[] {
  const isReplaced = (name: string) => Object.hasOwn(args, name) && name !== 'enable-admission-plugins';
  return [
    ...words.filter((word) => !isReplaced(flagName(word))),
    ...Object.entries(args).map(([name, value]) => `--${name}=${value}`),
  ];
}

export function flagName(word: string): string {
  return /^--([^=]+)/.exec(word)?.[1] ?? '';
}
