/** Builds the files of volumes that contain API data, such as ConfigMaps and Secrets. */
import { normalize } from 'node:path';
import type { DownwardAPIVolumeFile, KeyToPath } from '@kubelab/api';
import { fieldValue, type FieldContext, resourceFieldValue } from '../core/field-ref.ts';
import { containerNamed, type PodObject, type VolumeSpec } from '../core/types.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { TokenManager } from '../objects/token-manager.ts';
import type { ProjectedFile } from './atomic-writer.ts';
import { ownersOf } from './ownership.ts';
import { VolumeError } from './volume-error.ts';

export interface PayloadSources {
  readonly objects: Pick<ObjectStore, 'configMap' | 'secret'>;
  readonly tokens: Pick<TokenManager, 'token'>;
  fields(pod: PodObject): FieldContext;
}

const MODE_DEFAULT = 0o644;
type Files = Map<string, ProjectedFile>;
type Projection = NonNullable<NonNullable<VolumeSpec['projected']>['sources']>[number];

/**
 * Returns the files of a configMap, secret, downwardAPI or projected volume, or undefined for other volume
 * types.
 */
export async function volumePayload(
  pod: PodObject,
  volume: VolumeSpec,
  sources: PayloadSources,
): Promise<Files | undefined> {
  const { configMap, secret, downwardAPI, projected } = volume;
  if (configMap !== undefined) {
    return projectOne(pod, { configMap }, configMap.defaultMode, sources);
  }
  if (secret !== undefined) {
    const { secretName, items, optional, defaultMode } = secret;
    return projectOne(pod, { secret: { name: secretName, items, optional } }, defaultMode, sources);
  }
  if (downwardAPI !== undefined) {
    return projectOne(pod, { downwardAPI }, downwardAPI.defaultMode, sources);
  }
  if (projected === undefined) return undefined;
  const parts = await Promise.all(
    (projected.sources ?? []).map((source) => projectOne(pod, source, projected.defaultMode, sources)),
  );
  return new Map(parts.flatMap((part) => [...part]));
}

async function projectOne(
  pod: PodObject,
  source: Projection,
  defaultMode = MODE_DEFAULT,
  sources: PayloadSources,
): Promise<Files> {
  const { configMap, secret, downwardAPI, serviceAccountToken } = source;
  const namespace = pod.metadata.namespace ?? '';
  if (configMap !== undefined) {
    const { name = '', items, optional } = configMap;
    const found = await sources.objects.configMap(namespace, name);
    if (found === undefined && optional !== true) throw new VolumeError(`configmap "${name}" not found`);
    const data = new Map([...decoded(found?.data, 'utf8'), ...decoded(found?.binaryData, 'base64')]);
    return pick(data, items, defaultMode, optional === true, 'configmap references non-existent config key');
  }
  if (secret !== undefined) {
    const { name = '', items, optional } = secret;
    const found = await sources.objects.secret(namespace, name);
    if (found === undefined && optional !== true) throw new VolumeError(`secret "${name}" not found`);
    return pick(
      decoded(found?.data, 'base64'),
      items,
      defaultMode,
      optional === true,
      'references non-existent secret key',
    );
  }
  if (serviceAccountToken !== undefined) {
    const { audience, expirationSeconds, path } = serviceAccountToken;
    const token = await sources.tokens.token(pod, {
      audience,
      expirationSeconds: expirationSeconds ?? 3600,
    });
    return new Map([[cleanPath(path), credentialFile(pod, token, defaultMode)]]);
  }
  return downwardFiles(pod, downwardAPI?.items ?? [], defaultMode, sources.fields(pod));
}

/** The API accepts paths such as `./app.conf`. */
function cleanPath(path: string): string {
  return normalize(path).replace(/\/$/, '');
}

function decoded(data: Readonly<Record<string, string>> | undefined, encoding: BufferEncoding) {
  return new Map(Object.entries(data ?? {}).map(([key, text]) => [key, Buffer.from(text, encoding)]));
}

/**
 * Builds a credential file. If the pod's user or fsGroup is known, the mode is 0600, so that other users
 * cannot read it. With an fsGroup, `atomic-writer.ts` later adds group read access.
 */
function credentialFile(pod: PodObject, text: string, defaultMode: number): ProjectedFile {
  const { userId, groupId } = ownersOf(pod);
  return {
    content: Buffer.from(text),
    mode: (userId ?? groupId) === undefined ? defaultMode : 0o600,
    userId,
  };
}

function pick(
  data: ReadonlyMap<string, Buffer>,
  items: readonly KeyToPath[] | undefined,
  defaultMode: number,
  isOptional: boolean,
  missingKey: string,
): Files {
  if (items === undefined || items.length === 0) {
    return new Map([...data].map(([key, content]) => [key, { content, mode: defaultMode }]));
  }
  const files: Files = new Map();
  for (const { key, path, mode = defaultMode } of items) {
    const content = data.get(key);
    if (content !== undefined) files.set(cleanPath(path), { content, mode });
    else if (!isOptional) throw new VolumeError(`${missingKey}: ${key}`);
  }
  return files;
}

function downwardFiles(
  pod: PodObject,
  items: readonly DownwardAPIVolumeFile[],
  defaultMode: number,
  fields: FieldContext,
): Files {
  const files: Files = new Map();
  for (const { path, fieldRef, resourceFieldRef, mode = defaultMode } of items) {
    const container = containerNamed(pod, resourceFieldRef?.containerName);
    const text =
      fieldRef !== undefined
        ? fieldValue(fieldRef.fieldPath, fields)
        : resourceFieldRef !== undefined && container !== undefined
          ? resourceFieldValue(resourceFieldRef, container, fields)
          : undefined;
    if (text === undefined) throw new VolumeError(`downward API item ${path} does not specify a field`);
    files.set(cleanPath(path), { content: Buffer.from(text), mode });
  }
  return files;
}
