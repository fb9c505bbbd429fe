import { useEffect, useRef, useState } from 'preact/hooks';
import { type ApiError, asApiError } from '../api/http.ts';
import { kubeAt, type Moment } from '../api/moment.ts';
import { poll } from '../api/poll.ts';
import type { AnyObject } from './kinds.ts';

interface Read {
  readonly at: Moment | undefined;
  /** The last version that was read. It stays after an error, also if the object has been deleted. */
  readonly object?: AnyObject | undefined;
  readonly error?: ApiError | undefined;
}

const REFRESH_MS = 2000;
const TIMEOUT_MS = 10_000;

/**
 * Reads one object at the given moment. It polls, because a watch needs more permissions and not every kind
 * has one. `refresh` resolves when the result is at least as new as the call.
 */
export function useObject(path: string, at: Moment | undefined) {
  const [state, setState] = useState<Read>({ at });
  const order = useRef({ at, sent: 0, shown: 0 }).current;
  order.at = at;

  const refresh = async (): Promise<ApiError | undefined> => {
    const [number, asked] = [++order.sent, order.at];
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const { object, error } = await kubeAt<AnyObject>(path, asked, { signal }).then(
      (found): Omit<Read, 'at'> => ({ object: found }),
      (why: unknown): Omit<Read, 'at'> => ({
        error: asApiError(signal.aborted ? 'The request timed out.' : why),
      }),
    );
    if (number < order.shown || asked !== order.at) return error;

    order.shown = number;
    setState((before) => {
      const known = before.at === asked ? before.object : undefined;
      const version = object?.metadata.resourceVersion;
      const isSame =
        object === undefined || (version !== undefined && version === known?.metadata.resourceVersion);
      return { at: asked, object: isSame ? known : object, error };
    });
    return error;
  };

  useEffect(
    () =>
      poll(async () => {
        const error = document.hidden && order.shown > 0 && at === undefined ? undefined : await refresh();
        return at === undefined || error?.isTemporary === true ? REFRESH_MS : undefined;
      }),
    [path, at],
  );

  // The previous moment's object stays until the chosen one has been read, so that the view does not flicker.
  return { object: state.object, error: state.error, isOld: state.at !== at, refresh };
}
