import { useEffect, useState } from 'preact/hooks';
import { explain, type Explanation, gather, type Subject } from '@kubelab/inspect/why';
import { ApiError } from '../api/http.ts';
import { kubeAt, moment } from '../api/moment.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';

const REFRESH_MS = 5000;

/** What holds up an object, as `kubelab why` says it. Shows nothing while all is well, or to a user who may not read the facts. */
export function Explained({ subject }: { subject: Subject }) {
  const [explanation, setExplanation] = useState<Explanation | undefined>();
  const at = useStore(moment);
  useEffect(() => {
    let isShown = true;
    const ask = async () => {
      const found = await gather(read, subject, at?.timeMs ?? source.replay?.endMs ?? Date.now()).then(
        explain,
        () => undefined,
      );
      if (isShown) setExplanation(found);
    };
    void ask();
    const timer = setInterval(() => void (document.hidden || ask()), REFRESH_MS);
    return () => {
      isShown = false;
      clearInterval(timer);
    };
  }, [JSON.stringify(subject), at]);
  if (explanation === undefined) return null;
  const { answer, evidence, next } = explanation;
  return (
    <section class="card block explanation" aria-label="Why">
      <p class="why-head">{answer}</p>
      {evidence.map((line) => (
        <p key={line} class="quiet">
          {line}
        </p>
      ))}
      <p>
        <b>Next:</b>{' '}
        {next.split('`').map((part, index) => (index % 2 === 0 ? part : <code key={part}>{part}</code>))}
      </p>
    </section>
  );
}

function read<T>(path: string): Promise<T | undefined> {
  return kubeAt<T>(path, moment.value).catch((error: unknown) => {
    if (error instanceof ApiError && (error.code === 404 || error.code === 410)) return undefined;
    throw error;
  });
}
