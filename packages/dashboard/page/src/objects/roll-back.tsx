import { plainText } from '@kubelab/inspect/plain-text';
import { useEffect, useState } from 'preact/hooks';
import { earlierRevisions, type Revision, rollbackPatch } from '../../../src/core/rollout-history.ts';
import { ApiError, kube } from '../api/http.ts';
import { useObjects } from '../api/use-objects.ts';
import { Button } from '../shell/button.tsx';
import { notifyDone, notifyOnError } from '../shell/notices.tsx';
import { ChangeList } from './change-list.tsx';
import type { AnyObject } from './kinds.ts';
import { type ActionProps, kubectl, pathOfTarget, titleOf } from './target.ts';

/**
 * Does what `kubectl rollout undo` does: copies the template of an earlier ReplicaSet back into the
 * Deployment.
 */
export function RollBack(props: ActionProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button aria-expanded={isOpen} onClick={({ detail }) => detail > 1 || setOpen(!isOpen)}>
        Roll back
      </Button>
      {isOpen && <Revisions {...props} onChosen={() => setOpen(false)} />}
    </>
  );
}

function Revisions({ target, object, refresh, onChosen }: ActionProps & { readonly onChosen: () => void }) {
  const { items, isLoaded, error } = useObjects<AnyObject>(
    `/apis/apps/v1/namespaces/${target.namespace}/replicasets`,
  );
  useEffect(() => void refresh(), [items]);
  const revisions = earlierRevisions(object, items);

  const goBack = async (revision: Revision) => {
    onChosen();
    const patch = {
      method: 'PATCH',
      type: 'application/json-patch+json',
      body: rollbackPatch(object, revision),
    };
    await kube(pathOfTarget(target), patch).catch((why: unknown) => {
      if (!(why instanceof ApiError) || why.code !== 422 || why.status?.details?.causes?.[0]?.field)
        throw why;
      throw new Error(`${titleOf(target)} has changed in the meantime, so it was not rolled back.`);
    });

    const command = kubectl(target, 'rollout undo', `--to-revision=${revision.number}`);
    notifyDone(`${titleOf(target)} was rolled back to revision ${revision.number}.`, command);
    await refresh();
  };

  return (
    <section class="card block revisions" aria-label="Earlier revisions">
      {error !== undefined && <p class="notice is-bad">The revisions could not be read: {error.message}</p>}
      {error === undefined && revisions.length === 0 && (
        <p class="quiet">{isLoaded ? 'There is no earlier revision to roll back to.' : 'Loading …'}</p>
      )}
      {revisions.map((revision) => (
        <div key={revision.number}>
          <Button onClick={() => notifyOnError(() => goBack(revision))}>
            Roll back to revision {revision.number}
          </Button>{' '}
          <span class="quiet">{plainText(revision.cause ?? '', 200)}</span>
          <ChangeList changes={revision.changes} />
        </div>
      ))}
    </section>
  );
}
