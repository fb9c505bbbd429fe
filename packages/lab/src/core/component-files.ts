/**
 * Pure functions for the host files that control plane flags refer to. The flags use the same paths as in a
 * kubeadm cluster, and a component in a container has the files mounted at those paths. A plain process
 * cannot mount files, so its flags are changed to point to symlinks in its data folder.
 * `folder/component-files.ts` creates the symlinks.
 */
import { posix } from 'node:path';
import { describeMember } from './description.ts';
import { mountAt, type NodeMount } from './mounts.ts';
import type { LabPlan, MemberPlan } from './plan.ts';
import { isPart } from './upstream.ts';

export const KUBEADM_PKI = '/etc/kubernetes/pki';
/** The only flag whose value is a file that the component writes to. */
export const AUDIT_LOG = 'audit-log-path';
/** A placeholder in a flag's value for the address that the member listens on. */
export const MEMBER_ADDRESS = '$(MEMBER_ADDRESS)';

/** A file that a flag references. */
export interface ComponentFile {
  readonly flag: string;
  /** The file's path, as given in the flag's value. */
  readonly path: string;
  /** A mount that contains only this file. */
  readonly mount: NodeMount;
  /**
   * The name of the symlink through which a process reaches the file. For the audit log, which gets rotated,
   * the symlink points to the log's folder instead.
   */
  readonly link: string;
}

export function componentMounts(plan: Pick<LabPlan, 'componentMounts'>, kind: string): readonly NodeMount[] {
  return (isPart(kind) ? plan.componentMounts?.[kind] : undefined) ?? [];
}

/** Returns the mounted files that the flags in `args` reference. */
export function componentFiles(
  args: Readonly<Record<string, string>>,
  mounts: readonly NodeMount[],
): ComponentFile[] {
  return Object.entries(args).flatMap(([flag, value]) =>
    value.split(/[,\n]/).flatMap((path, index) => {
      const mount = path.startsWith('/') ? mountAt(mounts, path) : undefined;
      return mount === undefined ? [] : [{ flag, path, mount, link: `${encodeURIComponent(flag)}-${index}` }];
    }),
  );
}

/**
 * Maps a path in kubeadm's certificate folder to the member's copy of that file. Returns undefined for other
 * paths.
 */
export function ownPkiFile(path: string, config: string): string | undefined {
  if (!path.startsWith(`${KUBEADM_PKI}/`)) return undefined;
  return `${config}/pki/${path.slice(KUBEADM_PKI.length + 1).replaceAll('/', '-')}`;
}

export const linksFolder = (data: string) => `${data}/files`;

/**
 * Returns the user's extra flags for a member, with file paths rewritten to where the member finds the files.
 */
export function extraArgsOf(
  plan: LabPlan,
  member: MemberPlan,
  { config, data }: { readonly config: string; readonly data: string },
): Readonly<Record<string, string>> | undefined {
  const { kind, address = '0.0.0.0' } = member;
  if (!isPart(kind)) return undefined;
  const args = withAuditLimit(plan.extraArgs?.[kind] ?? {});
  const mounts = plan.componentMounts?.[kind];
  const files = componentFiles(args, mounts ?? []);
  const place = (flag: string, word: string) => {
    const file = files.find((each) => each.flag === flag && each.path === word);
    if (file === undefined) return (mounts && ownPkiFile(word, config)) ?? word;
    if (describeMember(plan, member).runsAs === 'container') return word;
    const link = `${linksFolder(data)}/${file.link}`;
    return flag === AUDIT_LOG ? `${link}/${posix.basename(file.mount.hostPath)}` : link;
  };
  return Object.fromEntries(
    Object.entries(args).map(([flag, value]) => {
      const words = value.replaceAll(MEMBER_ADDRESS, address);
      return [flag, words.replaceAll(/[^,\n]+/g, (word) => place(flag, word))];
    }),
  );
}

/** Kubernetes keeps 10 GB of audit logs by default. A lab keeps 300 MB, unless the user sets any limit. */
function withAuditLimit(args: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const hasLimit = Object.keys(args).some((flag) => flag.startsWith('audit-log-max'));
  return hasLimit || (args[AUDIT_LOG] ?? '-') === '-' ? args : { ...args, 'audit-log-maxbackup': '2' };
}
