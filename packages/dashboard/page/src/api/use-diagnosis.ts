/** Runs the code of `kubelab why` in the browser, with the user's own permissions. */
import { errorMessage } from '@kubelab/component-base/errors';
import { Semaphore } from '@kubelab/component-base/semaphore';
import type { Read, ReadText } from '@kubelab/inspect/why';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, askJson, askText } from './http.ts';
import { moment, readShown } from './moment.ts';
import { poll } from './poll.ts';
import { source } from './source.ts';
import { useStore } from './store.ts';

const REFRESH_MS_MIN = 5000;
const REFRESH_MS_MAX = 60_000;
/** A question that takes many requests, or lists many objects, is repeated less often. */
const REFRESH_MS_PER = { read: 150, object: 5 };
const HIDDEN_MS = 1000;
const TIMEOUT_MS = { text: 5000, json: 30_000 };
/** A browser opens six connections to a server. The others stay free for the user's clicks. */
const READS_AT_ONCE = 3;

type Question<T> = (read: Read, nowMs: number, readText: ReadText | undefined) => Promise<T>;

/**
 * Repeats the question that `key` identifies while the page is visible. Returns the latest answer or error.
 */
export function useDiagnosis<T>(key: string, ask: Question<T>): { found?: T; error?: string } {
  const [result, setResult] = useState<{ key: string; found?: T; error?: string }>();
  const at = useStore(moment);
  useEffect(
    () =>
      poll(async (stopped) => {
        if (document.hidden) return HIDDEN_MS;
        let pauseMs = 0;
        const turns = new Semaphore(READS_AT_ONCE);
        const inTurn = <R>(timeoutMs: number, send: (signal: AbortSignal) => Promise<R>) => {
          pauseMs += REFRESH_MS_PER.read;
          return turns.run(() => send(AbortSignal.any([stopped, AbortSignal.timeout(timeoutMs)])));
        };
        const read = async <R>(path: string, accept?: string) => {
          const answer = await inTurn(TIMEOUT_MS.json, (signal) =>
            readShown<R & { items?: unknown[] }>(path, { signal, ...(accept && { accept }) }),
          );
          pauseMs += (answer?.items?.length ?? 0) * REFRESH_MS_PER.object;
          return answer;
        };
        const readText: ReadText = (path) => inTurn(TIMEOUT_MS.text, (signal) => textAt(path, signal));
        const pastMs = at?.timeMs ?? source.replay?.endMs;
        // Leases expire within seconds, so the clock of a browser on another machine would raise false
        // alarms.
        const labTime = () =>
          inTurn(TIMEOUT_MS.json, (signal) => askJson<{ nowMs: number }>('/time', { signal }));
        const asking =
          pastMs === undefined
            ? labTime().then(({ nowMs }) => ask(read, nowMs, readText))
            : ask(read, pastMs, undefined);
        const outcome = await asking.then(
          (found) => ({ found }),
          (error: unknown) => ({ error: errorMessage(error) }),
        );
        if (!stopped.aborted) setResult({ key, ...outcome });
        return Math.min(Math.max(REFRESH_MS_MIN, pauseMs), REFRESH_MS_MAX);
      }),
    [key, at],
  );
  return result?.key === key ? result : {};
}

function textAt(path: string, signal: AbortSignal): Promise<string | undefined> {
  return askText(`/k8s${path}`, { accept: '*/*', signal }).catch((error: unknown) => {
    // 400 means that the container has no such log.
    if (error instanceof ApiError && (error.code === 400 || error.code === 404)) return undefined;
    throw error;
  });
}
