/**
 * Warns about conflicting paths in a volume: two files have the same path, or one file's path is a parent
 * directory of another's.
 */
import type { Volume, VolumeProjection } from '../../../generated/types.ts';

interface PlacedFile {
  readonly path: string;
  /**
   * Names the source that provides the file in a projected volume. Empty for other volumes, which have only
   * one source.
   */
  readonly source: string;
}

export function* overlapWarnings({
  name,
  configMap,
  secret,
  downwardAPI,
  projected,
}: Volume): Iterable<string> {
  const at = `volume ${JSON.stringify(name)}`;
  if (configMap?.items !== undefined)
    yield* overlaps(placed(configMap.items), `${at} (ConfigMap ${JSON.stringify(configMap.name ?? '')})`);
  if (secret?.items !== undefined)
    yield* overlaps(placed(secret.items), `${at} (Secret ${JSON.stringify(secret.secretName ?? '')})`);
  if (downwardAPI?.items !== undefined) yield* overlaps(placed(downwardAPI.items), `${at} (DownwardAPI)`);
  if (projected?.sources === undefined) return;
  for (const source of projected.sources)
    if (Object.keys(source).length === 0) yield `${at} (Projected) has no sources provided`;
  yield* overlaps(projected.sources.flatMap(filesOf), `${at} (Projected)`);
}

function placed(items: readonly { readonly path: string }[], source = ''): PlacedFile[] {
  return items.map(({ path }) => ({ path, source }));
}

function filesOf(projection: VolumeProjection): PlacedFile[] {
  const { configMap, secret, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate } =
    projection;
  if (configMap?.items !== undefined)
    return placed(configMap.items, `ConfigMap ${JSON.stringify(configMap.name ?? '')}`);
  if (secret?.items !== undefined) return placed(secret.items, `Secret ${JSON.stringify(secret.name ?? '')}`);
  if (downwardAPI?.items !== undefined) return placed(downwardAPI.items, 'DownwardAPI');
  if (serviceAccountToken !== undefined) return placed([serviceAccountToken], 'ServiceAccountToken');
  if (clusterTrustBundle !== undefined) {
    const name = clusterTrustBundle.name ?? clusterTrustBundle.signerName ?? '';
    return placed([clusterTrustBundle], `ClusterTrustBundle ${JSON.stringify(name)}`);
  }
  const { certificateChainPath, keyPath, credentialBundlePath } = podCertificate ?? {};
  return [
    { path: certificateChainPath ?? '', source: 'PodCertificate chain' },
    { path: keyPath ?? '', source: 'PodCertificate key' },
    { path: credentialBundlePath ?? '', source: 'PodCertificate credential bundle' },
  ].filter(({ path }) => path !== '');
}

/** The overlap check compares every pair of files, so it is skipped for volumes with more files than this. */
const FILES_MAX = 200;
const WARNINGS_MAX = 20;

function* overlaps(files: readonly PlacedFile[], volume: string): Iterable<string> {
  if (files.length < 2 || files.length > FILES_MAX) return;
  const earlier: (PlacedFile & { readonly directory: string })[] = [];
  let count = 0;
  for (const { path: given, source } of files) {
    const path = given.replace(/\/+$/, '');
    if (path === '') continue;
    const file = { path, source, directory: `${path}/` };
    for (const other of earlier) {
      if (!file.directory.startsWith(other.directory) && !other.directory.startsWith(file.directory))
        continue;
      yield `${volume}: overlapping paths: ${textOf(file)} with ${textOf(other)}`;
      if (++count === WARNINGS_MAX) return;
    }
    earlier.push(file);
  }
}

function textOf({ path, source }: PlacedFile): string {
  return source === '' ? JSON.stringify(path) : `${JSON.stringify(path)} (${source})`;
}
