/** Builds the files of volumes that contain API data, such as ConfigMaps and Secrets. */
import { normalize } from 'node:path';
import type { DownwardAPIVolumeFile, KeyToPath } from '@kubelab/api';
import { fieldValue, type FieldContext, resourceFieldValue } from '../core/field-ref.ts';
import { containerNamed, type PodObject, type VolumeSpec } from '../core/types.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { TokenManager } from '../objects/token-manager.ts';
import type { ProjectedFile } from './atomic-writer.ts';
import { canChangeOwners, ownersOf } from './ownership.ts';
import { VolumeError } from './volume-error.ts';

export interface PayloadSources {
  readonly objects: Pick<ObjectStore, 'configMap' | 'secret'>;
  readonly tokens: Pick<TokenManager, 'token'>;
  fields(pod: PodObject): FieldContext;
  certificates?(): CertificateSources | undefined;
}

/** An optional part implements this. Both methods throw if the pod has to wait. */
export interface CertificateSources {
  /** Returns CA certificates in PEM. */
  trustAnchors(pod: PodObject, source: TrustBundleSource): Promise<string>;
  /** `id` identifies the source within the pod. */
  credentials(pod: PodObject, id: string, source: PodCertificateSource): Promise<Credentials>;
}

/** A private key and its certificate chain, both in PEM. */
export interface Credentials {
  readonly key: string;
  readonly chain: string;
}

/** The mode and owner of the files that do not specify their own. */
interface Defaults {
  readonly mode: number;
  readonly user: number | undefined;
}

const MODE_DEFAULT = 0o644;
type Files = Map<string, ProjectedFile>;
type Projection = NonNullable<NonNullable<VolumeSpec['projected']>['sources']>[number];
export type TrustBundleSource = NonNullable<Projection['clusterTrustBundle']>;
export type PodCertificateSource = NonNullable<Projection['podCertificate']>;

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
  const { defaultMode = MODE_DEFAULT, defaultUser } = configMap ?? secret ?? downwardAPI ?? projected ?? {};
  const project = (source: Projection, index = 0) =>
    projectOne(pod, `${volume.name}/${index}`, source, { mode: defaultMode, user: defaultUser }, sources);

  if (configMap !== undefined) return project({ configMap });
  if (secret !== undefined) return project({ secret: { ...secret, name: secret.secretName } });
  if (downwardAPI !== undefined) return project({ downwardAPI });
  if (projected === undefined) return undefined;
  const parts = await Promise.all((projected.sources ?? []).map(project));
  return new Map(parts.flatMap((part) => [...part]));
}

async function projectOne(
  pod: PodObject,
  id: string,
  source: Projection,
  defaults: Defaults,
  sources: PayloadSources,
): Promise<Files> {
  const { configMap, secret, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate } = source;
  const namespace = pod.metadata.namespace ?? '';
  if (configMap !== undefined) {
    const { name = '', items, optional } = configMap;
    const found = await sources.objects.configMap(namespace, name);
    if (found === undefined && optional !== true) throw new VolumeError(`configmap "${name}" not found`);
    const data = new Map([...decoded(found?.data, 'utf8'), ...decoded(found?.binaryData, 'base64')]);
    return pick(data, items, defaults, optional === true, 'configmap references non-existent config key');
  }
  if (secret !== undefined) {
    const { name = '', items, optional } = secret;
    const found = await sources.objects.secret(namespace, name);
    if (found === undefined && optional !== true) throw new VolumeError(`secret "${name}" not found`);
    return pick(
      decoded(found?.data, 'base64'),
      items,
      defaults,
      optional === true,
      'references non-existent secret key',
    );
  }
  if (serviceAccountToken !== undefined) {
    const { audience, expirationSeconds, path, user } = serviceAccountToken;
    const token = await sources.tokens.token(pod, {
      audience,
      expirationSeconds: expirationSeconds ?? 3600,
    });
    return credentialFiles(pod, [[path, token]], user, defaults);
  }
  if (clusterTrustBundle !== undefined) {
    const anchors = await certificatesOf(sources).trustAnchors(pod, clusterTrustBundle);
    return credentialFiles(pod, [[clusterTrustBundle.path, anchors]], clusterTrustBundle.user, defaults);
  }
  if (podCertificate !== undefined) {
    const { credentialBundlePath, keyPath, certificateChainPath, user } = podCertificate;
    const { key, chain } = await certificatesOf(sources).credentials(pod, id, podCertificate);
    const texts = [
      [credentialBundlePath, key + chain],
      [keyPath, key],
      [certificateChainPath, chain],
    ] as const;
    return credentialFiles(pod, texts, user, defaults);
  }
  return downwardFiles(pod, downwardAPI?.items ?? [], defaults, sources.fields(pod));
}

function certificatesOf(sources: PayloadSources): CertificateSources {
  const certificates = sources.certificates?.();
  if (certificates === undefined)
    throw new VolumeError('this kubelet does not support projected certificates');
  return certificates;
}

/** The API accepts paths such as `./app.conf`. */
function cleanPath(path: string): string {
  return normalize(path).replace(/\/$/, '');
}

function decoded(data: Readonly<Record<string, string>> | undefined, encoding: BufferEncoding) {
  return new Map(Object.entries(data ?? {}).map(([key, text]) => [key, Buffer.from(text, encoding)]));
}

function fileOf(
  content: Buffer,
  { mode, user }: Pick<KeyToPath, 'mode' | 'user'>,
  defaults: Defaults,
): ProjectedFile {
  return {
    content,
    mode: mode ?? defaults.mode,
    userId: canChangeOwners() ? (user ?? defaults.user) : undefined,
  };
}

/**
 * Builds the files of a token or certificate, for the paths that are set. By default they belong to the pod's
 * user. If they have an owner or an fsGroup, the mode is 0600, so that other users cannot read them. With an
 * fsGroup, `atomic-writer.ts` later adds group read access.
 */
function credentialFiles(
  pod: PodObject,
  texts: readonly (readonly [path: string | undefined, text: string])[],
  ownUser: number | undefined,
  defaults: Defaults,
): Files {
  const { userId, groupId } = ownersOf(pod);
  const user = ownUser ?? defaults.user ?? userId;
  const mode = (user ?? groupId) === undefined ? undefined : 0o600;
  const files: Files = new Map();
  for (const [path, text] of texts)
    if (path) files.set(cleanPath(path), fileOf(Buffer.from(text), { mode, user }, defaults));
  return files;
}

function pick(
  data: ReadonlyMap<string, Buffer>,
  items: readonly KeyToPath[] | undefined,
  defaults: Defaults,
  isOptional: boolean,
  missingKey: string,
): Files {
  if (items === undefined || items.length === 0) {
    return new Map([...data].map(([key, content]) => [key, fileOf(content, {}, defaults)]));
  }
  const files: Files = new Map();
  for (const item of items) {
    const { key, path } = item;
    const content = data.get(key);
    if (content !== undefined) files.set(cleanPath(path), fileOf(content, item, defaults));
    else if (!isOptional) throw new VolumeError(`${missingKey}: ${key}`);
  }
  return files;
}

function downwardFiles(
  pod: PodObject,
  items: readonly DownwardAPIVolumeFile[],
  defaults: Defaults,
  fields: FieldContext,
): Files {
  const files: Files = new Map();
  for (const item of items) {
    const { path, fieldRef, resourceFieldRef } = item;
    const container = containerNamed(pod, resourceFieldRef?.containerName);
    const text =
      fieldRef !== undefined
        ? fieldValue(fieldRef.fieldPath, fields)
        : resourceFieldRef !== undefined && container !== undefined
          ? resourceFieldValue(resourceFieldRef, container, fields)
          : undefined;
    if (text === undefined) throw new VolumeError(`downward API item ${path} does not specify a field`);
    files.set(cleanPath(path), fileOf(Buffer.from(text), item, defaults));
  }
  return files;
}
