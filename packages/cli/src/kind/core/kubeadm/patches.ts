/** Reads the kubeadm patches of a kind file, and applies them as kind does. Pure. */
import { jsonPatch, mergePatch } from '@kubelab/api/server';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { Fields } from '../../../core/fields.ts';
import {
  argsList,
  argsMap,
  DOCUMENT_KINDS,
  type Documents,
  isArgsKey,
  isTree,
  KUBEADM_GROUP,
  type KubeadmVersion,
  type Tree,
} from './documents.ts';

/** Returns the documents in a YAML text. */
export type ParseYaml = (text: string) => readonly unknown[];

export interface Patch {
  /** The patch's place in the file, for messages. */
  readonly path: string;
  readonly kind: string;
  /** Empty if the patch applies to every version. */
  readonly apiVersion: string;
  /** A merge patch, or the operations of a JSON patch. */
  readonly content: Tree | readonly unknown[];
  /** If true, the patch's flags are added to those of the same name instead of replacing them. */
  readonly appendsFlags?: boolean;
}

/**
 * Reads the patches of the cluster or of a node, in the order in which they are applied: merge patches, then
 * JSON patches.
 */
export function readPatches(fields: Fields, parseYaml: ParseYaml): Patch[] {
  const merges = fields.list('kubeadmConfigPatches', (text, path) => {
    if (typeof text !== 'string')
      throw new UsageError(`${path}: expected a string`, 'start the patch with "- |"');
    return parseYaml(text).map((document): Patch => {
      const own = new Fields(document, path);
      const content = withoutHeader(document as Tree);
      return { path, kind: own.text('kind') ?? '', apiVersion: own.text('apiVersion') ?? '', content };
    });
  });
  const lists = fields.list('kubeadmConfigPatchesJSON6902', (value, path): Patch => {
    const own = new Fields(value, path);
    const apiVersion = [own.text('group'), own.text('version')].filter(Boolean).join('/');
    const kind = own.text('kind') ?? '';
    const [content = []] = parseYaml(own.text('patch') ?? '');
    own.end();
    if (!Array.isArray(content)) return own.fail('patch', 'expected a list of operations');
    return { path, kind, apiVersion, content };
  });
  return [...(merges?.flat() ?? []), ...(lists ?? [])];
}

/** Removes the fields that only identify the target of a merge patch. */
export function withoutHeader({ kind: _, apiVersion: __, metadata: ___, ...content }: Tree): Tree {
  return content;
}

export function hasPatchFor(patches: readonly Patch[], version: KubeadmVersion): boolean {
  return patches.some(({ apiVersion }) => apiVersion === `${KUBEADM_GROUP}/${version}`);
}

/**
 * Applies the patches. A patch that the kind tool would ignore is skipped and reported through `tell`. Throws
 * a usage error if a JSON patch cannot be applied.
 */
export function applyPatches(
  documents: Documents,
  patches: readonly Patch[],
  tell: (notice: string) => void,
): Documents {
  const result = { ...documents };
  for (const patch of patches) {
    const kind = DOCUMENT_KINDS.find((each) => each === patch.kind);
    const skip = (why: string) => tell(`${patch.path.replace(/^.*: /, '')} is ignored, as in kind: ${why}`);
    if (kind === undefined) {
      skip(`its kind is not one of ${DOCUMENT_KINDS.join(', ')}`);
      continue;
    }
    const version = String(documents[kind]['apiVersion']);
    if (patch.apiVersion === '' || patch.apiVersion === version)
      result[kind] = applyPatch(result[kind], patch, tell);
    // Projects that test several Kubernetes versions often repeat a patch for each kubeadm version. So report
    // a skipped patch only if its kind has no patch for the current version.
    else if (!patches.some((other) => other.kind === kind && other.apiVersion === version))
      skip(`it targets ${patch.apiVersion}, but ${kind} uses ${version}; remove its version to apply it`);
  }
  return result;
}

function applyPatch(document: Tree, patch: Patch, tell: (notice: string) => void): Tree {
  const { path, kind, apiVersion, content } = patch;
  if (!isTree(content)) {
    try {
      const patched = jsonPatch(document, content);
      if (isTree(patched)) return patched;
      throw new Error('the result is not a map');
    } catch (error) {
      throw new UsageError(`${path}: failed to apply JSON 6902 patch: ${errorMessage(error)}`);
    }
  }
  const hasLists = String(document['apiVersion']).endsWith('v1beta4');
  /**
   * Merges flags by name and appends to `certSANs`, as kind does. A plain merge patch would replace these
   * lists.
   */
  const withMergedLists = (target: unknown, changes: Tree, at: string): Tree => {
    const entries = Object.entries(changes).flatMap(([key, value]): [string, unknown][] => {
      const old = isTree(target) ? target[key] : undefined;
      if (key === 'certSANs') return [[key, [...new Set([old ?? [], value ?? []].flat())]]];
      if (!isArgsKey(key))
        return [[key, isTree(value) ? withMergedLists(old, value, `${at}${key}.`) : value]];
      if (value !== null && typeof value !== 'object')
        throw new UsageError(`${path}: ${at}${key}: expected a map or a list of names and values`);
      if (patch.appendsFlags === true) {
        const all = [old, value].flatMap((flags) => argsList(argsMap(flags)));
        return [[key, hasLists ? all : argsMap(all)]];
      }
      if (!hasLists) return [[key, argsMap(value)]];
      if (isTree(value) && apiVersion !== '') {
        const names = Object.keys(value).join(', ');
        const why = 'v1beta4 needs a list of names and values';
        tell(`kubeadmConfigPatches: ${at}${key} (${names}) of ${kind} is ignored, as in kind: ${why}`);
        return [];
      }
      // Each item replaces the flag of that name, so only a JSON patch can repeat a flag.
      const items = Array.isArray(value) ? value.map((item: unknown) => [item]) : [value];
      const flags = items.reduce<Tree>((merged, item) => mergePatch(merged, argsMap(item)), argsMap(old));
      return [[key, argsList(flags)]];
    });
    return Object.fromEntries(entries);
  };
  return mergePatch(document, withMergedLists(document, content, ''));
}
