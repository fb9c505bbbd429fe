import { KUBERNETES_MINOR, UsageError } from '@kubelab/component-base';
import { type Part, type PartArgs, PARTS } from '@kubelab/lab/plan';

/**
 * The oldest versions that are tested. Before 1.34, kube-apiserver lacks kinds that kubelab's components use.
 */
const OLDEST = { kubernetes: 34, etcd: 5 };
/** kube-apiserver needs watch progress requests, which etcd has had since 3.4. */
const OLDEST_USABLE_ETCD = 4;

export interface ProgramVersion {
  readonly program: string;
  /** What the program prints for `--version`. */
  readonly output: string;
}

/**
 * Throws a usage error for an upstream program that is too old. Returns warnings about versions that may not
 * work.
 */
export function checkVersions(
  programs: Readonly<Partial<Record<Part, ProgramVersion>>>,
  args: PartArgs,
): string[] {
  const minorOf = (part: Part): number | undefined => {
    const emulated = /(?:^|kube=)1\.(\d+)/.exec(String(args[part]?.['emulated-version']));
    const pattern = part === 'etcd' ? /etcd Version: 3\.(\d+)/ : /Kubernetes v1\.(\d+)/;
    const minor = (emulated ?? pattern.exec(programs[part]?.output ?? ''))?.[1];
    return minor === undefined ? undefined : Number(minor);
  };
  const serverMinor = programs.apiserver === undefined ? KUBERNETES_MINOR : minorOf('apiserver');
  return PARTS.flatMap((part) => {
    const program = programs[part]?.program;
    if (program === undefined) return [];
    const minor = minorOf(part);
    const [major, oldest] = part === 'etcd' ? [3, OLDEST.etcd] : [1, OLDEST.kubernetes];
    const wanted = `${major}.${oldest} or newer`;
    if (minor === undefined) return [`cannot determine the version of ${program}; kubelab needs ${wanted}`];
    const found = `${program} is version ${major}.${minor}`;
    if ((part === 'apiserver' && minor < oldest) || (part === 'etcd' && minor < OLDEST_USABLE_ETCD))
      throw new UsageError(
        `${found}, but kubelab needs ${wanted}`,
        'see docs/upstream.md for where to get it',
      );
    if (minor < oldest) return [`${found}, and kubelab is only tested with ${wanted}`];
    if (part !== 'etcd' && serverMinor !== undefined && minor > serverMinor)
      return [`${found}, and Kubernetes does not support it with an API server of version 1.${serverMinor}`];
    return [];
  });
}
