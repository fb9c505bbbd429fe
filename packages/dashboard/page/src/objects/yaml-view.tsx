import { useEffect, useState } from 'preact/hooks';
import { notLoaded } from '../shell/on-demand.tsx';
import type { AnyObject } from './kinds.ts';

/** Renders a past or recorded object as read-only YAML. */
export function YamlView({ object }: { object: AnyObject }) {
  const [text, setText] = useState('');
  const [hasManagers, setManagers] = useState(false);
  useEffect(() => {
    const shown = hasManagers
      ? object
      : { ...object, metadata: { ...object.metadata, managedFields: undefined } };
    import('yaml').then(
      ({ stringify }) => setText(stringify(shown, { sortMapEntries: true, indentSeq: false, lineWidth: 0 })),
      (error: unknown) => setText(notLoaded('This view', error)),
    );
  }, [object, hasManagers]);
  return (
    <div>
      <label class="editor-bar">
        <input
          type="checkbox"
          checked={hasManagers}
          onChange={(event) => setManagers(event.currentTarget.checked)}
        />{' '}
        Show managed fields
      </label>
      <pre class="log-box card" role="region" aria-label="YAML" tabIndex={0}>
        {text}
      </pre>
    </div>
  );
}
