import { errorMessage } from '@kubelab/component-base/errors';
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { Store, useStore } from '../api/store.ts';
import type * as Editors from './editor/editors.ts';

const loaded = new Store<typeof Editors | string | undefined>(undefined);

/** Loads the editor's code on first use, and then renders its children with it. */
export function WithEditors({
  children,
}: {
  readonly children: (editors: typeof Editors) => ComponentChildren;
}) {
  const editors = useStore(loaded);
  useEffect(() => {
    import('./editor/editors.ts').then(
      (found) => loaded.set(found),
      (error: unknown) => loaded.set(errorMessage(error)),
    );
  }, []);

  if (editors === undefined) return <p class="quiet">Loading …</p>;
  if (typeof editors !== 'string') return <>{children(editors)}</>;
  return (
    <p class="notice is-bad">The editor could not be loaded. Reload the page to try again. ({editors})</p>
  );
}
