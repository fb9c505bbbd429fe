import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { plainText, withoutColours } from '@kubelab/inspect/plain-text';
import type { Replay } from '@kubelab/inspect/recording';
import { Store, useStore } from '../api/store.ts';
import { TextFilter } from '../objects/text-filter.tsx';
import { Button } from '../shell/button.tsx';
import { link, route } from '../shell/route.ts';

const LINES_AT_ONCE = 2000;
/** Outlives the view, like the filter of the changes. */
const logFilter = new Store('');

/** Renders a recording's component logs and container logs, including the logs of deleted pods. */
export function RecordedLogs({ replay: { recording } }: { replay: Replay }) {
  const wanted = useStore(route).query.get('of');
  const log = recording.logs.find(({ name }) => name === wanted) ?? recording.logs[0];
  const filter = useStore(logFilter);
  const [count, setCount] = useState(LINES_AT_ONCE);
  const lines = useMemo(
    () =>
      (log?.text ?? '')
        .split('\n')
        .filter((line) => line !== '' && line.toLowerCase().includes(filter.toLowerCase())),
    [log, filter],
  );
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => box.current?.scrollTo(0, box.current.scrollHeight), [lines]);
  const groups = Map.groupBy(recording.logs, ({ name }) => (name.includes('/') ? 'Containers' : 'Members'));
  return (
    <section>
      <header class="objects-head">
        <h1>Logs</h1>
        <span class="quiet">Known Secret values were removed. Other credentials may remain.</span>
        <div class="filters">
          <select
            class="field"
            aria-label="Log"
            onChange={(event) => (location.hash = link(['logs'], { of: event.currentTarget.value }))}
          >
            {[...groups].map(([title, logs]) => (
              <optgroup key={title} label={title}>
                {logs.map(({ name }) => (
                  <option key={name} value={name} selected={name === log?.name}>
                    {name}
                  </option>
                ))}
              </optgroup>
            ))}
          </select>
          <TextFilter value={filter} onInput={(text) => logFilter.set(text)} />
        </div>
      </header>
      <div class="log-box card" ref={box} role="log" tabIndex={0}>
        {lines.length > count && (
          <Button onClick={() => setCount(count + LINES_AT_ONCE)}>Earlier lines</Button>
        )}
        {lines.slice(-count).map((line, index) => (
          <p key={index}>{plainText(withoutColours(line))}</p>
        ))}
        {lines.length === 0 && (
          <p class="quiet">{log === undefined ? 'The recording has no logs.' : 'No log lines match.'}</p>
        )}
      </div>
    </section>
  );
}
