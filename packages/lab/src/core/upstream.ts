import { UsageError } from '@kubelab/component-base';
import type { NodeMount } from './mounts.ts';

/** The components that can be run from upstream's Kubernetes or etcd binaries. */
export const PARTS = ['etcd', 'apiserver', 'scheduler', 'controller-manager'] as const;
export type Part = (typeof PARTS)[number];

export const PROGRAM_NAMES: Readonly<Record<Part, string>> = {
  etcd: 'etcd',
  apiserver: 'kube-apiserver',
  scheduler: 'kube-scheduler',
  'controller-manager': 'kube-controller-manager',
};

/** An external etcd cluster. The file paths are absolute. */
export interface OutsideStore {
  readonly urls: readonly string[];
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

/** Extra flags that the user sets for each kind of member. A repeated flag has one value per line. */
export type PartArgs = Readonly<Partial<Record<Part, Readonly<Record<string, string>>>>>;

/**
 * The host paths to mount into each control plane component. They provide the files that the component's
 * extra flags refer to.
 */
export type PartMounts = Readonly<Partial<Record<Part, readonly NodeMount[]>>>;

/**
 * Which control plane components run upstream's programs, and their extra flags. A default lab has none of
 * these fields.
 */
export interface PartChoices {
  /** The path of each upstream program. */
  readonly upstream?: Readonly<Partial<Record<Part, string>>> | undefined;
  /** An external etcd. The lab then has no etcd members. */
  readonly store?: OutsideStore | undefined;
  readonly extraArgs?: PartArgs | undefined;
  readonly componentMounts?: PartMounts | undefined;
}

export function isPart(kind: string): kind is Part {
  return (PARTS as readonly string[]).includes(kind);
}

/**
 * Returns the path of the upstream program for members of this kind, or undefined if they run kubelab's
 * implementation.
 */
export function upstreamProgram({ upstream }: PartChoices, kind: string): string | undefined {
  return isPart(kind) ? upstream?.[kind] : undefined;
}

export function isUpstream(choices: PartChoices, kind: string): boolean {
  return upstreamProgram(choices, kind) !== undefined;
}

/** Parses the values of `--upstream`: component names, program names, `all` or `none`. */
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

/**
 * Returns the error message for a feature that the upstream program lacks. `what` is appended after "only
 * kubelab's own".
 */
export function onlyOwnPart(plan: { readonly name: string }, part: Part, what: string): string {
  return `lab "${plan.name}" runs upstream's ${PROGRAM_NAMES[part]}, and only kubelab's own ${what}`;
}

/**
 * Flags that members need in order to reach each other. Overriding them would break the lab, or expose it to
 * other machines.
 */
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
  // Normalize the name first: upstream's programs treat an underscore in a flag name as a hyphen, and etcd
  // accepts one or two leading dashes.
  return SET_BY_LAB[part].includes(flag.replaceAll('_', '-').replace(/^-+/, ''));
}

/** Adds another occurrence of a flag to its value in `PartArgs`. */
export function repeated(earlier: string | undefined, value: string): string {
  return earlier === undefined ? value : `${earlier}\n${value}`;
}

/**
 * Adds the user's flags to a command line, replacing existing flags of the same name. The exception is
 * `--enable-admission-plugins`, where the user's plugins are added to the lab's. An external token
 * signer replaces the key files.
 */
export function withArgs(words: readonly string[], args: Readonly<Record<string, string>> = {}): string[] {
  const isReplaced = (name: string) =>
    (Object.hasOwn(args, name) && name !== 'enable-admission-plugins') ||
    (Boolean(args['service-account-signing-endpoint']) && /^service-account-(signing-)?key-file$/.test(name));
  return [
    ...words.filter((word) => !isReplaced(flagName(word))),
    ...Object.entries(args).flatMap(([name, values]) =>
      values.split(/\n(?!$)/).map((value) => `--${name}=${value}`),
    ),
  ];
}

export function flagName(word: string): string {
  return /^--([^=]+)/.exec(word)?.[1] ?? '';
}
