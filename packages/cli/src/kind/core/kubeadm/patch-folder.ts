/**
 * Converts the files in kubeadm's `patches.directory` into patches of kubeadm's configuration documents.
 * Pure.
 */
import { posix } from 'node:path';
import { isWithin, mountAt, type NodeMount, type Part, PARTS, PROGRAM_NAMES } from '@kubelab/lab/plan';
import { splitKubeletArg } from '../../../core/kubelet-args.ts';
import type { Tell } from '../../../core/notices.ts';
import { SECTIONS } from './cluster.ts';
import { isTree, type Tree } from './documents.ts';
import { type ParseYaml, type Patch, withoutHeader } from './patches.ts';

/**
 * Reads the files in a host folder whose names match `wanted`, and returns their contents keyed by file name.
 */
export type ReadFolder = (folder: string, wanted: RegExp) => Readonly<Record<string, string>>;

export interface FolderReader {
  readonly parseYaml: ParseYaml;
  readonly readFolder: ReadFolder;
}

/**
 * Matches kubeadm's patch file names, `target[suffix][+patchtype].extension`. kubeadm skips all other files.
 */
const FILE_NAME =
  /^(etcd|kube-apiserver|kube-controller-manager|kube-scheduler|kubeletconfiguration|corednsdeployment).*\.(json|yaml)$/;

const ADDS_FLAG = /^\/spec\/containers\/0\/(command|args)\/-$/;
/**
 * Matches the static pod fields on which a patch has no effect. The name fields only identify the patch's
 * target. Resource requests stay those of kubeadm.
 */
const WITHOUT_EFFECT =
  /^\/(apiVersion|kind|metadata\/name(space)?|spec\/containers\/\d+\/(name|resources\/requests(\/.*)?))$/;

/**
 * Reads the patches in a node's `directory`, in the order that kubeadm applies them. `mounts` maps that
 * directory to a folder on the host.
 */
export function folderPatches(
  directory: string,
  mounts: readonly NodeMount[],
  { parseYaml, readFolder }: FolderReader,
  tell: Tell,
): Patch[] {
  const folder = mountAt(mounts, directory);
  if (
    folder === undefined ||
    mounts.some(({ containerPath }) => isWithin(posix.dirname(containerPath), directory))
  ) {
    tell.reject(`patches.directory ${directory}`, "the node's extraMounts must mount it as a whole");
    return [];
  }
  const files = readFolder(folder.hostPath, FILE_NAME);
  return Object.keys(files)
    .toSorted()
    .flatMap((name) => {
      const [, target = ''] = FILE_NAME.exec(name) ?? [];
      const part = PARTS.find((each) => PROGRAM_NAMES[each] === target);
      const path = posix.join(directory, name);
      return parseYaml(files[name] ?? '').flatMap((content): Patch[] => {
        if (target !== 'kubeletconfiguration') return podPatches(path, part, content, tell);
        const changes = isTree(content) ? withoutHeader(content) : (content as Patch['content']);
        return [{ path, kind: 'KubeletConfiguration', apiVersion: '', content: changes }];
      });
    });
}

/**
 * Converts a static pod patch. Flags that a JSON patch appends become `extraArgs`; all other changes are
 * rejected.
 */
function podPatches(path: string, part: Part | undefined, content: unknown, tell: Tell): Patch[] {
  const operations = Array.isArray(content)
    ? content.filter(isTree)
    : [{ op: 'add', path: '', value: content }];
  return operations.flatMap(({ op, path: at, value }) => {
    if (part !== undefined && op === 'add' && ADDS_FLAG.test(String(at)) && typeof value === 'string') {
      const extraArgs = Object.fromEntries([splitKubeletArg(value)]);
      const section = SECTIONS[part].split('.');
      const nested = section.reduceRight<Tree>((inner, key) => ({ [key]: inner }), { extraArgs });
      return [{ path, kind: 'ClusterConfiguration', apiVersion: '', content: nested, appendsFlags: true }];
    }
    for (const leaf of op === 'test' ? [] : leaves(String(at), value))
      if (!WITHOUT_EFFECT.test(leaf))
        tell.reject(`${leaf} in the patch ${path}`, 'kubelab has no equivalent');
    return [];
  });
}

function leaves(at: string, value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [at];
  return Object.entries(value).flatMap(([key, inner]) => leaves(`${at}/${key}`, inner));
}
