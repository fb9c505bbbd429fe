import { fieldOf } from '@kubelab/inspect/recording';
import { useRef, useState } from 'preact/hooks';
import { ApiError, kube, mergePatch } from '../api/http.ts';
import { useCan } from '../api/use-can.ts';
import { Button } from '../shell/button.tsx';
import { notifyDone, notifyOnError } from '../shell/notices.tsx';
import type { AnyObject } from './kinds.ts';
import { type ActionProps, actionOn, kubectl, pathOfTarget, type Target, titleOf } from './target.ts';

/** A controller's status updates can conflict with several attempts in a row. */
const TRIES_MAX = 8;

/** Shows the desired number of replicas. Every click counts, also while earlier ones are still being sent. */
export function Scale({ target, object, refresh }: ActionProps) {
  const mayScale = useCan(actionOn(target, 'patch', 'scale')) === true;
  const [pending, setPending] = useState<number>();
  const wanted = useRef<number | undefined>(undefined);
  const replicas = fieldOf(object.spec, 'replicas');
  if (typeof replicas !== 'number') return null;

  const want = (count: number | undefined) => {
    wanted.current = count;
    setPending(count);
  };
  const sendAll = async () => {
    try {
      for (let from = replicas, to = wanted.current; to !== undefined && to !== from; to = wanted.current) {
        await scale(target, object.metadata.uid, from, to);
        notifyDone(`${titleOf(target)} was scaled to ${to}.`, kubectl(target, 'scale', `--replicas=${to}`));
        from = to;
        if (wanted.current === to) await refresh();
      }
    } catch (error) {
      await refresh();
      throw error;
    } finally {
      want(undefined);
    }
  };
  const step = (by: number) => {
    const isSending = wanted.current !== undefined;
    want(Math.max(0, (wanted.current ?? replicas) + by));
    if (!isSending) notifyOnError(sendAll);
  };

  const shown = pending ?? replicas;
  return (
    <span class="scale">
      {mayScale ? (
        <Button aria-label="Scale down" disabled={shown === 0} onClick={() => step(-1)}>
          −
        </Button>
      ) : (
        <span class="quiet">Replicas</span>
      )}
      <output aria-label="Replicas" aria-busy={pending !== undefined}>
        {shown}
      </output>
      {mayScale && (
        <Button aria-label="Scale up" onClick={() => step(1)}>
          +
        </Button>
      )}
    </span>
  );
}

/** Scales only if the object still has `from` replicas, like `kubectl scale --current-replicas`. */
async function scale(target: Target, uid: string | undefined, from: number, to: number): Promise<void> {
  const path = pathOfTarget(target);
  for (let tries = 1; ; tries++) {
    const { metadata, spec } = await kube<AnyObject>(path);
    const current = fieldOf(spec, 'replicas');
    if (metadata.uid !== uid || (current !== from && current !== to)) {
      const what = metadata.uid === uid ? `scaled to ${String(current)}` : 'recreated';
      throw new Error(`${titleOf(target)} was ${what} in the meantime, so it was not scaled to ${to}.`);
    }

    try {
      await mergePatch(`${path}/scale`, {
        metadata: { resourceVersion: metadata.resourceVersion },
        spec: { replicas: to },
      });
      return;
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 409 || tries === TRIES_MAX) throw error;
    }
  }
}
