/** The Node annotation that shows which images a kubelet is pulling. Kubernetes has no API for this. */
import { isNodeReady, type WithConditions } from './helpers/conditions.ts';

/**
 * A JSON array of `ImagePull`, in queue order. The kubelet sets it once a pull has lasted a second or two,
 * updates it about every two seconds, and removes it afterwards. A pull stays listed after its pod is
 * deleted.
 */
export const IMAGE_PULLS_ANNOTATION = 'kubelab.dev/image-pulls';

export interface ImagePull {
  /** Spelled as in the pod's spec. */
  readonly image: string;
  readonly state: 'downloading' | 'queued';
  /** Absent if unknown. If it equals `totalBytes`, the image is being unpacked. */
  readonly bytes?: number | undefined;
  readonly totalBytes?: number | undefined;
}

interface AnnotatedNode extends WithConditions {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

/**
 * Returns the node's pulls, without malformed entries. The annotation of a node that is not Ready is stale.
 */
export function imagePullsOf(node: AnnotatedNode | undefined): ImagePull[] {
  const text = node?.metadata.annotations?.[IMAGE_PULLS_ANNOTATION];
  if (text === undefined || !isNodeReady(node)) return [];

  return parseList(text).flatMap((entry) => {
    const { image, state, bytes, totalBytes }: Record<string, unknown> = Object(entry);
    if (typeof image !== 'string' || (state !== 'downloading' && state !== 'queued')) return [];
    return [{ image, state, bytes: asSize(bytes), totalBytes: asSize(totalBytes) }];
  });
}

function parseList(text: string): unknown[] {
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) ? value : [];
  } catch {
    // Anyone who can edit the Node can write the annotation.
    return [];
  }
}

function asSize(value: unknown): number | undefined {
  return typeof value === 'number' && Number.isFinite(value) && value >= 0 ? value : undefined;
}
