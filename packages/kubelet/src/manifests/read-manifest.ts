import { createHash } from 'node:crypto';
import { apiReferenceOf, errors, Pod } from '@kubelab/api';
import { decodeText } from '@kubelab/component-base/text';
import { staticPod } from '../core/static-pod.ts';
import type { PodObject } from '../core/types.ts';

export interface ManifestOrigin {
  readonly source: 'file' | 'http';
  readonly nodeName: string;
  /** The path or URL. The same manifest in two places defines two pods. */
  readonly place: string;
}

/**
 * Reads the pods of a manifest: a Pod or a PodList in YAML or JSON. As upstream, unknown fields are ignored.
 * They are added to `ignored`.
 */
export async function readManifest(
  bytes: Uint8Array,
  origin: ManifestOrigin,
  ignored: string[] = [],
): Promise<PodObject[]> {
  const text = decodeText(bytes, 'the manifest');
  const documents = text.split(/^---(?:[ \t].*)?$/m).filter((part) => /^\s*[^#\s]/m.test(part));
  if (documents.length === 0) throw new Error('the manifest is empty');
  const found = await Promise.all(documents.map((document) => podsOf(document, ignored)));
  return found.flat().map((pod, index) => {
    const hash = createHash('md5')
      .update(JSON.stringify([origin.nodeName, origin.source, origin.place, index, pod]))
      .digest('hex');
    return staticPod(pod, { ...origin, hash });
  });
}

async function podsOf(text: string, ignored: string[]): Promise<Pod[]> {
  // Import lazily, because most nodes have no static pod manifests.
  const { applyDefaults, decodeAs, validate } = await import('@kubelab/api/server');
  const isList = /^\s*["']?kind["']?\s*:\s*["']?PodList\b/m.test(text);
  const body = Buffer.from(text);
  // Always decode as YAML, because JSON is also valid YAML.
  const { object, unknown } = decodeAs<Pod & { items?: Pod[] }>(
    isList ? 'PodList' : 'Pod',
    body,
    'application/yaml',
  );
  ignored.push(...unknown);
  const pods = isList ? (object.items ?? []) : [object];
  for (const pod of pods) {
    pod.metadata.namespace ??= 'default';
    applyDefaults(Pod, pod);
    const problem = refusal(pod);
    if (problem !== undefined) throw new Error(problem);
    const fieldErrors = validate(Pod, pod);
    if (fieldErrors.length > 0) throw errors.invalid(Pod, pod.metadata.name, fieldErrors);
  }
  return pods;
}

/**
 * Returns an error message if a static pod refers to API objects. That is not allowed, because it must be
 * able to run without the API server.
 */
function refusal(pod: Pod): string | undefined {
  const reference = apiReferenceOf(pod);
  return reference && `static pods may not reference ${reference}`;
}
