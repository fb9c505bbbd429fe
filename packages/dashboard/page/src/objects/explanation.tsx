import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useState } from 'preact/hooks';
import { type Diagnosis, diagnose, gather, type Subject } from '@kubelab/inspect/why';
import { moment, readShown } from '../api/moment.ts';
import { poll } from '../api/poll.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';

const REFRESH_MS = 5000;
/**
 * The refresh interval grows by this much for each API request that the last diagnosis made. Diagnoses that look for an object's dependents
 * list many kinds, so they are refreshed less often.
 */
const REFRESH_MS_PER_READ = 400;

/** Shows the result of `kubelab why`: a card for a problem, or a note if the object is healthy or was not examined. */
export function Explained({ subject }: { subject: Subject }) {
  const [diagnosis, setDiagnosis] = useState<Diagnosis | undefined>();
  const at = useStore(moment);
  useEffect(() => setDiagnosis(undefined), [JSON.stringify(subject)]);
  useEffect(() => {
    let isFirst = true;
    return poll(async (signal) => {
      let readCount = 0;
      const counted = <T,>(path: string) => {
        readCount++;
        return readShown<T>(path);
      };
      if (isFirst || !document.hidden) {
        const found = await diagnosisOf(counted, subject, at?.timeMs ?? source.replay?.endMs ?? Date.now());
        if (!signal.aborted) setDiagnosis(found);
      }
      isFirst = false;
      return Math.max(REFRESH_MS, readCount * REFRESH_MS_PER_READ);
    });
  }, [JSON.stringify(subject), at]);
  if (diagnosis === undefined) return null;
  const { outcome, summary, details, unread, explanation } = diagnosis;
  const lines = [...(explanation?.evidence ?? details), ...unread].map((line) => (
    <p key={line} class="quiet">
      {line}
    </p>
  ));
  if (outcome !== 'problem' || explanation === undefined)
    return (
      <section class="diagnosis" aria-label="Why">
        <p>
          <b>{outcome === 'healthy' ? 'No problem found:' : 'Health unknown:'}</b> {summary}
        </p>
        {lines}
      </section>
    );
  return (
    <section class="card block explanation" aria-label="Why">
      <p class="why-head">{summary}</p>
      {lines}
      <p>
        <b>Next:</b>{' '}
        {explanation.next
          .split('`')
          .map((part, index) => (index % 2 === 0 ? part : <code key={part}>{part}</code>))}
      </p>
    </section>
  );
}

/**
 * Diagnoses an object. Returns undefined if the object does not exist and there is no explanation for that, because the object's page
 * already says that it is missing.
 */
async function diagnosisOf(...question: Parameters<typeof gather>): Promise<Diagnosis | undefined> {
  try {
    const facts = await gather(...question);
    const diagnosis = diagnose(facts);
    return facts.isGone && diagnosis.explanation === undefined ? undefined : diagnosis;
  } catch (error) {
    return {
      outcome: 'unknown',
      summary: 'The object could not be examined.',
      details: [],
      unread: [errorMessage(error)],
      explanation: undefined,
    };
  }
}
