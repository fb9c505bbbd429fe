import { diagnose, gather, type Subject } from '@kubelab/inspect/why';
import { useDiagnosis } from '../api/use-diagnosis.ts';
import { Evidence, NextStep } from './evidence.tsx';

/**
 * Shows the result of `kubelab why`: a card for a problem, or a note if the object is healthy or was not
 * examined.
 */
export function Explained({ subject }: { subject: Subject }) {
  const { found, error } = useDiagnosis(JSON.stringify(subject), async (read, nowMs, readText) => {
    const facts = await gather(read, subject, nowMs, readText);
    const diagnosis = diagnose(facts);
    // The object's page already says that it is missing.
    return facts.isGone && diagnosis.explanation === undefined ? undefined : diagnosis;
  });
  if (error !== undefined) return <Note summary="The object could not be examined." lines={[error]} />;
  if (found === undefined) return null;
  const { outcome, summary, details, unread, explanation } = found;
  const lines = [...(explanation?.evidence ?? details), ...unread];
  if (outcome !== 'problem' || explanation === undefined)
    return <Note isHealthy={outcome === 'healthy'} summary={summary} lines={lines} />;
  return (
    <section class="card block explanation" aria-label="Why">
      <p class="why-head">{summary}</p>
      <Evidence lines={lines} />
      <NextStep {...explanation} />
    </section>
  );
}

function Note({
  isHealthy = false,
  summary,
  lines,
}: {
  isHealthy?: boolean;
  summary: string;
  lines: string[];
}) {
  return (
    <section class="diagnosis" aria-label="Why">
      <p>
        <b>{isHealthy ? 'No problem reported:' : 'Health unknown:'}</b> {summary}
      </p>
      <Evidence lines={lines} />
    </section>
  );
}
