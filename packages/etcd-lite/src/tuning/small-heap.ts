import { setV8Flag } from '@kubelab/component-base';

/**
 * Keeps V8's young generation at its initial size instead of letting it grow.
 *
 * This uses much less memory, because request buffers are freed sooner. The stored data is long-lived, so it
 * would not benefit from a larger young generation. A low `--heap-growing-percent` would save more memory,
 * but it makes large range requests much slower.
 *
 * To turn this off, set `KUBELAB_TUNING=off`.
 */
export function keepHeapSmall(): void {
  setV8Flag('--semi-space-growth-factor=1', '--semi-space-growth-factor=2');
}
