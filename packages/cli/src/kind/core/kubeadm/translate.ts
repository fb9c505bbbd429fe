/**
 * Pure functions that translate the kubeadm patches in a kind configuration file to lab settings. They
 * generate the same kubeadm documents as kind, apply the patches in the same order as kind, and translate
 * what the patches changed.
 */
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { mountAt, type NodeMount } from '@kubelab/lab/plan';
import type { Tell } from '../../../core/notices.ts';
import { ACCOUNT_KEY, clusterSettings } from './cluster.ts';
import {
  DOCUMENT_KINDS,
  type DocumentInput,
  type Documents,
  generateDocuments,
  type KubeadmVersion,
  minorOf,
  type Tree,
  versionFor,
} from './documents.ts';
import { proxySettings } from './kube-proxy.ts';
import { kubeletConfigArgs } from './kubelet.ts';
import { folderPatches, type FolderReader } from './patch-folder.ts';
import { applyPatches, hasPatchFor, type Patch } from './patches.ts';
import { registrationOf } from './registration.ts';
import { type Comparison, type Rule, translate, valueAt } from './settings.ts';

export interface PatchedNode {
  readonly image: string | undefined;
  readonly patches: readonly Patch[];
  readonly mounts: readonly NodeMount[] | undefined;
}

export interface KubeadmInput extends Omit<DocumentInput, 'version'>, FolderReader {
  readonly patches: readonly Patch[];
  readonly nodes: readonly PatchedNode[];
  /** The control plane node that runs `kubeadm init`. The others join. */
  readonly first: PatchedNode;
}

/** Reports whether the node gets a service account key from the host, alone or in a folder. */
function hasAccountKey(extraMounts: readonly NodeMount[], { readFolder }: FolderReader): boolean {
  const file = mountAt(extraMounts, ACCOUNT_KEY)?.hostPath;
  if (file === undefined) return false;
  if (extraMounts.some(({ containerPath }) => posix.resolve(containerPath) === ACCOUNT_KEY)) return true;
  return 'sa.key' in readFolder(posix.dirname(file), /^sa\.key$/);
}

/**
 * Returns the settings of the cluster and of kube-proxy, and one registration for each node, in the same
 * order as the nodes.
 */
export function kubeadmSettings(input: KubeadmInput, tell: Tell) {
  const { nodes, first } = input;
  const generated = generateDocuments({ ...input, version: chooseVersion(input, tell) });
  const shared = applyPatches(generated, input.patches, tell);
  const ofFirst = applyPatches(shared, first.patches, tell);
  // The cluster, kubelet and kube-proxy settings come from the first node, after its patches are applied.
  // This is because `kubeadm init` uploads that node's settings, and the other nodes download them.
  const uploaded = { generated, patched: ofFirst, tell };
  /**
   * Applies the patches in a node's `patches.directory` on top of the settings that `kubeadm init` uploaded.
   */
  const withFolder = (node: PatchedNode, registration: Tree): Comparison => {
    const directory = valueAt(registration, ['patches', 'directory']);
    if (typeof directory !== 'string' || directory === '') return uploaded;
    const patches = folderPatches(directory, node.mounts ?? [], input, tell);
    return { ...uploaded, patched: applyPatches(ofFirst, patches, tell) };
  };
  const onFirst = withFolder(first, ofFirst.InitConfiguration);
  const cluster = clusterSettings(onFirst, first.mounts ?? [], hasAccountKey(first.mounts ?? [], input));
  const firstArgs = kubeletConfigArgs(onFirst);
  const registrations = nodes.map((node) => {
    const patched = node === first ? ofFirst : applyPatches(shared, node.patches, tell);
    const kind = node === first ? 'InitConfiguration' : 'JoinConfiguration';
    const used = { ...ofFirst, InitConfiguration: patched[kind], JoinConfiguration: patched[kind] };
    reportUnused(shared, patched, used, tell);
    const configArgs = node === first ? firstArgs : kubeletConfigArgs(withFolder(node, patched[kind]));
    return registrationOf(kind, { generated, patched, tell }, configArgs);
  });
  return { cluster, proxy: proxySettings(uploaded), registrations };
}

/**
 * Chooses the kubeadm API version from the node image, as kind does. Without an image, it chooses v1beta3 if
 * there are patches for v1beta3 but none for v1beta4.
 */
function chooseVersion({ patches, nodes, first }: KubeadmInput, tell: Tell): KubeadmVersion {
  const minor = minorOf(first.image);
  if (minor !== undefined) return versionFor(minor);
  const all = [...patches, ...nodes.flatMap((node) => node.patches)];
  if (hasPatchFor(all, 'v1beta4') || !hasPatchFor(all, 'v1beta3')) return 'v1beta4';
  tell('patches for kubeadm.k8s.io/v1beta3 are applied, but kind skips them for Kubernetes 1.36 and later');
  return 'v1beta3';
}

/** Reports each setting that a node's own patches change, but that has no effect on that node. */
function reportUnused(shared: Documents, patched: Documents, used: Documents, tell: Tell): void {
  const report: Rule = (setting) => {
    const { kind } = setting;
    if (isDeepStrictEqual(valueAt(used[kind], setting.keys), setting.value)) return;
    const who = kind === 'JoinConfiguration' ? 'does not use' : 'is the only one that uses';
    tell(`${setting.name} is ignored, as in kind: the first control-plane node ${who} ${kind}`);
  };
  for (const kind of DOCUMENT_KINDS)
    translate(kind, { generated: shared, patched, tell }, { logging: () => undefined }, report, report);
}
