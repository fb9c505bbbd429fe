import { errorMessage } from '@kubelab/component-base/errors';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Store, useStore } from '../api/store.ts';

export function notLoaded(title: string, error: unknown): string {
  return `${title} could not be loaded. Reload the page to try again. (${errorMessage(error)})`;
}

/** Returns a component that loads a module on first use, and then renders its children with it. */
export function onDemand<Module extends object>(title: string, load: () => Promise<Module>) {
  const loaded = new Store<Module | string | undefined>(undefined);
  return function WithModule({ children }: { readonly children: (module: Module) => ComponentChildren }) {
    const module = useStore(loaded);
    useLayoutEffect(() => {
      load().then(
        (found) => loaded.set(found),
        (error: unknown) => loaded.set(notLoaded(title, error)),
      );
    }, []);

    if (module === undefined) return <p class="quiet">Loading …</p>;
    if (typeof module !== 'string') return <>{children(module)}</>;
    return <p class="notice is-bad">{module}</p>;
  };
}
