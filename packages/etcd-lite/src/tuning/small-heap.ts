import { setFlagsFromString } from 'node:v8';

/**
 * Keeps V8's young generation at its initial size instead of letting it grow.
 *
 * This uses much less memory, because request buffers are freed sooner. Stored data is long-lived, so a larger size would not help it.
 * `--heap-growing-percent` would save more, but makes large range requests much slower.
 *
 * To turn this off, set `KUBELAB_TUNING=off`.
 */
export function keepHeapSmall(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
}
