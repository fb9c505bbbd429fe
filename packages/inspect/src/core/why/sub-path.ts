/**
 * Finds a `subPath` that names no file of its ConfigMap. Kubernetes reports no error for it, and mounts an
 * empty directory.
 */
import type { ConfigMap, Pod } from '@kubelab/api';
import { because, type Explanation, some } from './facts.ts';
import { CONFIG_MAPS } from './kinds.ts';
import type { Lookup } from './rules.ts';

/**
 * The answer is a clause about the container. It is only a possible problem, unless `log` mentions the path.
 */
export async function whySubPath(
  { spec }: Pod,
  { volumeMounts = [] }: Pod['spec']['containers'][number],
  log: readonly string[],
  look: Lookup,
): Promise<Explanation | undefined> {
  for (const { name, subPath, mountPath } of volumeMounts) {
    const source = spec.volumes?.find((volume) => volume.name === name)?.configMap;
    if (!subPath || !source?.name || source.optional === true || !look.isLive) continue;
    const configMap = await look.get<ConfigMap>(CONFIG_MAPS, source.name);
    const files =
      source.items?.map(({ path }) => path) ?? Object.keys({ ...configMap?.data, ...configMap?.binaryData });
    const segments = (path: string) =>
      path
        .split('/')
        .flatMap((part) => (part === '' || part === '.' ? [] : `${part}/`))
        .join('');
    if (configMap === undefined || files.some((file) => segments(file).startsWith(segments(subPath))))
      continue;
    const found = because(
      'configmap',
      `mounts the \`subPath\` ${subPath} at ${mountPath}, but its volume from ConfigMap ${source.name} has no such file`,
      [`files: ${some(files) || 'none'}`],
      'Kubernetes mounts an empty directory in its place. Correct `subPath`, or add the file and replace the pod.',
    );
    return log.some((line) => line.includes(mountPath)) ? found : { ...found, weight: 'warning' };
  }
  return undefined;
}
