import { useEffect, useMemo, useState } from 'preact/hooks';
import { lineCountOf } from '../../../src/core/log-lines.ts';
import { useStore } from '../api/store.ts';
import { type LogOptions, LogSession, type LogSource, type LogState } from './log-session.ts';

interface View {
  readonly key: string;
  readonly tailLines: number;
  /** What a paused view shows. */
  readonly frozen?: LogState | undefined;
  /** True while `frozen` waits to be replaced by a log with earlier lines. */
  readonly isExtending?: boolean;
}

const TAIL_LINES = 2000;
const TAIL_FACTOR = 10;

/**
 * Reads logs for a view that can be paused and extended. Other options or another `choice` start it again.
 */
export function useLog(
  options: Omit<LogOptions, 'tailLines'>,
  choice: string,
  sources: readonly LogSource[],
) {
  const key = JSON.stringify([options, choice]);
  const [stored, setView] = useState<View>();
  const view = stored?.key === key ? stored : { key, tailLines: TAIL_LINES };
  const { tailLines, frozen, isExtending } = view;
  useEffect(() => setView(undefined), [key]);

  const session = useMemo(() => new LogSession({ ...options, tailLines }), [key, tailLines]);
  useEffect(() => () => session.follow([]), [session]);
  useEffect(() => session.follow(sources), [session, sources]);
  useStore(session.state);
  const state = session.state.value;

  useEffect(() => {
    if (isExtending && state.isLoaded) setView({ key, tailLines, frozen: state });
  }, [isExtending, state.isLoaded]);

  const shown = frozen ?? state;
  return {
    shown,
    tailLines,
    errors: state.errors,
    isLoaded: state.isLoaded,
    isFollowing: frozen === undefined,
    newCount: isExtending ? 0 : lineCountOf(state.blocks) - lineCountOf(shown.blocks),
    setFollowing: (isOn: boolean) => setView(isOn ? { key, tailLines } : { ...view, frozen: shown }),
    loadEarlier: () =>
      isExtending || setView({ key, tailLines: tailLines * TAIL_FACTOR, frozen: shown, isExtending: true }),
  };
}
