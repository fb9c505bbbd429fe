/** Reads, checks and reloads the `staticManifestsDir` of an admission plugin. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  fieldErrorsMessage,
  type KubeObject,
  type MutatingWebhookConfiguration,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
} from '@kubelab/api';
import { parseDocuments } from '@kubelab/api/config-file';
import { applyDefaults, conformObject, validate } from '@kubelab/api/server';
import { counter, errorMessage, gauge } from '@kubelab/component-base';
import { decodeText } from '@kubelab/component-base/text';
import type { Context } from '../../context.ts';
import { type ManifestFolder, STATIC_SUFFIX } from '../../contracts/admission.ts';
import { followFile } from '../../flag-files.ts';
import { served } from '../../objects/lookup.ts';
import { ReloadMetrics } from '../../reload-metrics.ts';

const LABELS = ['apiserver_id_hash', 'plugin', 'status'] as const;
const RELOADS = {
  reloads: counter(
    'apiserver_manifest_admission_config_controller_automatic_reloads_total',
    'Loads of admission manifests.',
    LABELS,
  ),
  last: gauge(
    'apiserver_manifest_admission_config_controller_automatic_reload_last_timestamp_seconds',
    'When admission manifests were last loaded.',
    LABELS,
  ),
  info: gauge(
    'apiserver_manifest_admission_config_controller_last_config_info',
    'The hash of the admission manifests in use.',
    ['apiserver_id_hash', 'hash', 'plugin'],
  ),
};

interface ManifestFile {
  readonly path: string;
  readonly text: string;
}

/** Loads the folder, or throws if it is invalid. Later changes are applied only if all files are valid. */
export async function followManifests(folder: ManifestFolder, context: Context<unknown>): Promise<void> {
  let files: ManifestFile[] = [];
  const read = async () => {
    files = await filesOf(folder.path);
    return files.map(({ text }) => `${text}\0`).join('');
  };

  const text = await read();
  const metrics = new ReloadMetrics(RELOADS, text, context, { plugin: folder.plugin });
  const apply = async (next: string) => {
    folder.use(await metrics.countingFailure(() => objectsOf(files, folder)));
    metrics.reloaded(next);
  };
  await apply(text);
  followFile({ path: folder.path, what: 'admission manifest folder', text, read, apply }, context);
}

async function filesOf(folder: string): Promise<ManifestFile[]> {
  const paths = (await readdir(folder, { withFileTypes: true }))
    .filter((entry) => !entry.isDirectory() && /\.(ya?ml|json)$/i.test(entry.name))
    .map(({ name }) => join(folder, name))
    .toSorted();

  const files: ManifestFile[] = [];
  for (const path of paths) files.push({ path, text: decodeText(await readFile(path), path) });
  return files.filter(({ text }) => text !== '');
}

function objectsOf(files: readonly ManifestFile[], folder: ManifestFolder): KubeObject[] {
  const found = new Map<string, { readonly path: string; readonly object: KubeObject }>();
  for (const { path, text } of files) {
    try {
      for (const object of itemsOf(text).map((item) => decoded(item, folder))) {
        const key = `${object.kind}/${object.metadata.name}`;
        const earlier = found.get(key)?.path;
        if (earlier !== undefined)
          throw new Error(`duplicate name "${object.metadata.name}" (previously seen in "${earlier}")`);
        found.set(key, { path, object });
      }
    } catch (cause) {
      throw new Error(`error loading ${path}: ${errorMessage(cause)}`, { cause });
    }
  }

  const objects = [...found.values()].map(({ object }) => object);
  for (const { kind, metadata, spec } of objects as ValidatingAdmissionPolicyBinding[]) {
    if (!kind?.endsWith('Binding') || found.has(`${folder.plugin}/${spec?.policyName}`)) continue;
    const what = `binding "${metadata.name}" references policy "${spec?.policyName}"`;
    throw new Error(`${what} which does not exist in the manifest directory`);
  }
  return objects;
}

interface Item {
  readonly apiVersion?: unknown;
  readonly kind?: unknown;
  readonly items?: unknown;
}

/** Returns the documents of a file, with each list replaced by its items. */
function itemsOf(text: string): Item[] {
  return parseDocuments(text).flatMap(({ value, duplicates }) => {
    if (duplicates.length > 0) throw new Error(`strict decoding error: ${duplicates.join(', ')}`);
    return flattened(value as Item);
  });
}

function flattened(item: Item): Item[] {
  const { apiVersion, kind, items } = item;
  if (typeof kind !== 'string' || !kind.endsWith('List') || !Array.isArray(items)) return [item];
  // The items of a typed list may leave out their kind.
  return items.flatMap((one: Item) => flattened({ apiVersion, kind: kind.slice(0, -'List'.length), ...one }));
}

/** Sets the defaults of an object, and validates it as if it were created through the API. */
function decoded(item: Item, { types, problemsOf }: ManifestFolder): KubeObject {
  const resources = types.map((type) => served(type));
  const resource = resources.find(
    ({ apiVersion, kind }) => apiVersion === item.apiVersion && kind === item.kind,
  );
  if (resource === undefined) {
    const expected = resources.map(({ apiVersion, kind }) => `${apiVersion} ${kind}`).join(' or ');
    throw new Error(
      `unsupported resource type ${String(item.apiVersion)} ${String(item.kind)}; expected ${expected}`,
    );
  }

  const { object, unknown } = conformObject(resource, item);
  if (unknown.length > 0) throw new Error(`strict decoding error: ${unknown.join(', ')}`);
  const name = object.metadata?.name ?? '';
  if (!name.endsWith(STATIC_SUFFIX))
    throw new Error(`"${name}" must have a name ending with "${STATIC_SUFFIX}"`);

  applyDefaults(resource, object);
  const problems = [...validate(resource, object), ...problemsOf(resource.resource, object)];
  const why = problems.length > 0 ? fieldErrorsMessage(problems) : apiDependency(object);
  if (why !== undefined) throw new Error(`${resource.kind} "${name}": ${why}`);
  return object;
}

/** Manifests may not refer to objects in the API, because whoever can change those could disable them. */
function apiDependency(object: KubeObject): string | undefined {
  const unsupported = 'is not supported for static manifests';
  if ((object as ValidatingAdmissionPolicy).spec?.paramKind) return `spec.paramKind ${unsupported}`;
  if ((object as ValidatingAdmissionPolicyBinding).spec?.paramRef) return `spec.paramRef ${unsupported}`;
  const webhook = (object as MutatingWebhookConfiguration).webhooks?.find(
    ({ clientConfig }) => clientConfig.service,
  );
  return (
    webhook && `webhook "${webhook.name}": clientConfig.service ${unsupported}; use clientConfig.url instead`
  );
}
