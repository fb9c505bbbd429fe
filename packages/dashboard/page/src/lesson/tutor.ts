import { LESSON_PATH, type LessonView } from '@kubelab/ui-common/lesson';
import { useEffect, useState } from 'preact/hooks';
import { source, type Stream } from '../api/source.ts';

const RETRY_MS = 1500;
const OUTPUT_CHARACTERS_MAX = 4000;

/**
 * Returns the latest lesson state from the tutor process (`kubelab learn`), and an error message if the
 * connection to it was lost.
 */
export function useLessonView() {
  const [view, setView] = useState<LessonView>();
  const [lost, setLost] = useState<string>();
  useEffect(() => {
    let stream: Stream | undefined;
    let retry: ReturnType<typeof setTimeout> | undefined;
    const follow = () => {
      stream = source.open('read', `${LESSON_PATH}view`, {
        onData(text) {
          setView(JSON.parse(text) as LessonView);
          setLost(undefined);
        },
        onEnd(why) {
          setLost(why);
          retry = setTimeout(follow, RETRY_MS);
        },
      });
    };
    follow();
    return () => {
      clearTimeout(retry);
      stream?.end();
    };
  }, []);
  return { view, lost };
}

export interface Learn {
  readonly isBusy: boolean;
  readonly hasFailed: boolean;
  /** The progress output of the last command, including the output of the lesson's scripts. */
  readonly output: string;
  /** Runs `kubelab learn` with these arguments. The result appears in the lesson view. */
  readonly run: (...words: readonly string[]) => void;
  /** Records that the user trusts the lesson in this folder, and runs `kubelab learn next`. */
  readonly trustNext: (folder: string) => void;
}

export function useLearn(): Learn {
  const [state, setState] = useState({ isBusy: false, hasFailed: false, output: '' });
  const call = (words: readonly string[], trusted?: string) => {
    const query = new URLSearchParams([['quiet', ''], ...['learn', ...words].map((word) => ['word', word])]);
    if (trusted !== undefined) query.set('trust', trusted);
    setState({ isBusy: true, hasFailed: false, output: '' });
    source.open('exec', `${LESSON_PATH}kubelab?${query}`, {
      onData: (text) =>
        setState((now) => ({ ...now, output: (now.output + text).slice(-OUTPUT_CHARACTERS_MAX) })),
      // `why` is the exit code, or an error message if the command did not run.
      onEnd: (why) =>
        setState(({ output }) => ({
          isBusy: false,
          hasFailed: why !== '',
          output: /^\d*$/.test(why) ? output : output + why,
        })),
    });
  };
  return { ...state, run: (...words) => call(words), trustNext: (folder) => call(['next'], folder) };
}
