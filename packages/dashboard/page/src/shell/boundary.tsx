import { errorMessage } from '@kubelab/component-base/errors';
import type { ComponentChildren } from 'preact';
import { useEffect, useErrorBoundary } from 'preact/hooks';
import { route } from './route.ts';
import { Button } from './button.tsx';

/**
 * Keeps an error in one part of the page from breaking the others. The part is tried again after navigation.
 */
export function Boundary({ children }: { readonly children: ComponentChildren }) {
  const [error, reset] = useErrorBoundary((thrown) => console.error(thrown)) as [unknown, () => void];
  const hasFailed = error !== undefined;
  useEffect(() => (hasFailed ? route.subscribe(reset) : undefined), [hasFailed]);
  if (!hasFailed) return <>{children}</>;
  return (
    <div class="notice is-bad is-crash" role="alert">
      <p>This part of the dashboard could not be shown: {errorMessage(error)}</p>
      <Button onClick={reset}>Try again</Button>
    </div>
  );
}
