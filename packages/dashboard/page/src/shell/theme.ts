import { attempt } from '@kubelab/component-base/errors';

const KEY = 'kubelab-theme';

/** Accessing localStorage may throw if the page was opened from a file or in a sandbox. */
const storage = attempt(() => localStorage);
const stored = storage?.getItem(KEY);

/**
 * The theme applies to the whole page. While `dataset.theme` is not set, the page follows the operating
 * system's color scheme.
 */
const { dataset } = document.documentElement;
if (stored === 'light' || stored === 'dark') dataset.theme = stored;

/**
 * Toggles between light and dark. If the new theme matches the system's color scheme, follows the system
 * again.
 */
export function toggleTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const next = (dataset.theme ?? system) === 'dark' ? 'light' : 'dark';
  if (next === system) {
    storage?.removeItem(KEY);
    delete dataset.theme;
  } else {
    storage?.setItem(KEY, next);
    dataset.theme = next;
  }
}
