import { attempt } from '@kubelab/component-base/errors';

/** `auto` follows the operating system's color scheme. */
type Theme = 'auto' | 'light' | 'dark';
const KEY = 'kubelab-theme';

/** Accessing localStorage may throw if the page was opened from a file or in a sandbox. */
const storage = attempt(() => localStorage);
const stored = storage?.getItem(KEY);

/** The theme applies to the whole page. */
let theme: Theme = stored === 'light' || stored === 'dark' ? stored : 'auto';

function apply(): void {
  const { dataset } = document.documentElement;
  if (theme === 'auto') delete dataset.theme;
  else dataset.theme = theme;
}
apply();

/** Toggles between light and dark. If the new theme matches the system's color scheme, switches to `auto` instead. */
export function toggleTheme(): void {
  const systemIsDark = matchMedia('(prefers-color-scheme: dark)').matches;
  const isDark = theme === 'dark' || (theme === 'auto' && systemIsDark);
  const next = isDark ? 'light' : 'dark';
  const value = (next === 'dark') === systemIsDark ? 'auto' : next;
  if (value === 'auto') storage?.removeItem(KEY);
  else storage?.setItem(KEY, value);
  theme = value;
  apply();
}
