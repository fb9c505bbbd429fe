import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { PodLike } from '@kubelab/inspect/objects';
import { plainText, withoutColours } from '@kubelab/inspect/plain-text';
import { selects } from '../../../src/core/workloads.ts';
import type { KubeObject } from '../api/live-list.ts';
import { source as pageSource } from '../api/source.ts';
import { useObjects } from '../api/use-objects.ts';
import type { AnyObject, Kind } from './kinds.ts';

interface Line {
  readonly id: number;
  readonly source: string;
  readonly text: string;
}

type Pod = KubeObject &
  PodLike & { readonly spec?: { readonly containers?: readonly { readonly name: string }[] } };

const LINES_MAX = 5000;
/** The maximum number of log streams in one view. For a larger workload, only the first pods are shown. */
const SOURCES_MAX = 20;
const TAIL_LINES = 200;
const AGAIN_MS = 1000;
const DRAW_MS = 60;
/** An unfinished line is cut into pieces of this length. */
const REST_CHARACTERS_MAX = 64 * 1024;

/** Shows the logs of a pod, or of all pods of a workload, and follows them across restarts. */
export function Logs({ kind, object }: { kind: Kind; object: AnyObject }) {
  const { namespace, name } = object.metadata;
  const isPod = kind.resource === 'pods';
  const { items } = useObjects<Pod>(`/api/v1/namespaces/${namespace}/pods`);
  const selector = (object.spec?.selector as { matchLabels?: Record<string, string> } | undefined)
    ?.matchLabels;
  const sources = useMemo(() => {
    const own = items.filter(({ metadata }) =>
      isPod ? metadata.name === name : selects(selector, metadata.labels),
    );
    return own
      .flatMap((pod) =>
        (pod.spec?.containers ?? []).map((container) => `${pod.metadata.name}/${container.name}`),
      )
      .slice(0, SOURCES_MAX)
      .sort()
      .join(' ');
  }, [items, name, selector]);
  const [chosen, setChosen] = useState('');
  const [isFollowing, setFollowing] = useState(true);
  const followed = chosen === '' ? sources : chosen;
  const lines = useLogLines(namespace ?? '', followed);
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (isFollowing && box.current !== null) box.current.scrollTop = box.current.scrollHeight;
  }, [lines, isFollowing]);
  const all = sources.split(' ').filter(Boolean);
  return (
    <div class="logs">
      <div class="editor-bar">
        {all.length > 1 && (
          <select
            class="field"
            aria-label="Container"
            onChange={(event) => setChosen(event.currentTarget.value)}
          >
            <option value="">All {all.length} containers</option>
            {all.map((source) => (
              <option key={source} value={source}>
                {source}
              </option>
            ))}
          </select>
        )}
        <label>
          <input
            type="checkbox"
            checked={isFollowing}
            onChange={(event) => setFollowing(event.currentTarget.checked)}
          />{' '}
          Follow
        </label>
        {pageSource.isReadOnly && <span class="quiet">The whole log, with known Secret values removed.</span>}
      </div>
      <div class="log-box card" ref={box} role="log" tabIndex={0}>
        {lines.map(({ id, source, text }) => (
          <p key={id}>
            {all.length > 1 && chosen === '' && (
              <b style={{ '--hue': String(hueOf(source)) }}>{source.split('/')[0]}</b>
            )}
            {text}
          </p>
        ))}
        {lines.length === 0 && (
          <p class="quiet">
            {pageSource.isReadOnly
              ? 'The recording has no log lines for this object. The logs of the lab’s components are under Logs.'
              : 'No log output yet.'}
          </p>
        )}
      </div>
    </div>
  );
}

function useLogLines(namespace: string, sources: string): readonly Line[] {
  const [lines, setLines] = useState<readonly Line[]>([]);
  useEffect(() => {
    const buffer: Line[] = [];
    let next = 1;
    let drawing: ReturnType<typeof setTimeout> | undefined;
    const add = (source: string, text: string) => {
      buffer.push({ id: next++, source, text: plainText(withoutColours(text)) });
      if (buffer.length > LINES_MAX) buffer.splice(0, buffer.length - LINES_MAX);
      drawing ??= setTimeout(() => {
        drawing = undefined;
        setLines([...buffer]);
      }, DRAW_MS);
    };
    setLines([]);
    const ends = sources
      .split(' ')
      .filter(Boolean)
      .map((source) => followLog(namespace, source, (text) => add(source, text)));
    return () => {
      clearTimeout(drawing);
      for (const end of ends) end();
    };
  }, [namespace, sources]);
  return lines;
}

/** Follows a log across container restarts, by requesting it again from the time of the last line. */
function followLog(namespace: string, source: string, onLine: (text: string) => void): () => void {
  const [pod = '', container = ''] = source.split('/');
  let isOver = false;
  let lastTime = '';
  let timer: ReturnType<typeof setTimeout> | undefined;
  let stream = open();
  return () => {
    isOver = true;
    clearTimeout(timer);
    stream.end();
  };

  function open() {
    const from = lastTime === '' ? `tailLines=${TAIL_LINES}` : `sinceTime=${encodeURIComponent(lastTime)}`;
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?container=${container}&follow=true&timestamps=true&${from}`;
    const resumeAfter = lastTime;
    let rest = '';
    const take = (line: string) => {
      const space = line.indexOf(' ');
      const time = line.slice(0, space);
      // Skip duplicate lines, which arrive because `sinceTime` only has a precision of one second.
      if (time <= resumeAfter) return;
      lastTime = time;
      onLine(line.slice(space + 1));
    };
    return pageSource.open('read', path, {
      onData(text) {
        const lines = (rest + text).split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) take(line);
        if (rest.length > REST_CHARACTERS_MAX) {
          take(rest);
          rest = '';
        }
      },
      onEnd() {
        if (rest !== '') take(rest);
        if (!isOver) timer = setTimeout(() => (stream = open()), AGAIN_MS);
      },
    });
  }
}

/** Derives a hue from the pod's name, so that its colour is stable. */
function hueOf(source: string): number {
  let hash = 0;
  for (const character of source) hash = (hash * 31 + character.charCodeAt(0)) % 360;
  return hash;
}
