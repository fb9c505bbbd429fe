import { plainText } from '@kubelab/inspect/plain-text';
import type { ScanFinding, Subject } from '@kubelab/inspect/why';
import { useDiagnosis } from '../api/use-diagnosis.ts';
import { link } from '../shell/route.ts';
import { Evidence, NextStep } from './evidence.tsx';
import { objectParts } from './kinds.ts';
import { useShowMore } from '../shell/show-more.tsx';

const PROBLEMS_AT_ONCE = 20;
const AFFECTED_AT_ONCE = 6;

/** Lists what `kubelab why` finds in a namespace, or in the whole cluster. */
export function Problems({ namespace }: { namespace?: string }) {
  const { found, error } = useDiagnosis(namespace ?? '', async (read, nowMs, readText) =>
    (await import('./live-questions.ts')).scan(read, namespace, nowMs, readText),
  );
  const { problems = [], warnings = [], details = [], unread = [] } = found ?? {};
  const all = [...problems, ...warnings].map((each, index) => ({
    ...each,
    isPossible: index >= problems.length,
  }));
  const [shown, more] = useShowMore(all, PROBLEMS_AT_ONCE, 'problems');
  return (
    <section class="problems" aria-label="Problems">
      <h2 class="label">Problems</h2>
      <p class="quiet">
        {error === undefined
          ? (found?.summary ?? 'Examining …')
          : `The cluster could not be examined: ${error}`}
      </p>
      {shown.map((each) => (
        <Problem key={`${each.isPossible} ${hrefOf(each.subject)} ${each.explanation.cause}`} {...each} />
      ))}
      {more}
      {details.length > 0 && (
        <details>
          <summary>What was checked</summary>
          <Evidence lines={details} />
        </details>
      )}
      {unread.length > 0 && (
        <details>
          <summary>What could not be read</summary>
          <Evidence lines={unread} />
        </details>
      )}
    </section>
  );
}

function Problem({ subject, explanation, affected, isPossible }: ScanFinding & { isPossible: boolean }) {
  const [others, more] = useShowMore(affected, AFFECTED_AT_ONCE, 'objects');
  return (
    <details class="card problem">
      <summary>
        {isPossible && 'Possible problem: '}
        <b>{titleOf(subject)}</b> {explanation.answer}
      </summary>
      <Evidence lines={explanation.evidence} />
      <NextStep {...explanation} />
      <p>
        <b>Affects:</b>{' '}
        {[subject, ...others].map((each) => (
          <a key={hrefOf(each)} class="tag" href={hrefOf(each)}>
            {titleOf(each)}
          </a>
        ))}
      </p>
      {more}
    </details>
  );
}

function hrefOf(subject: Subject): string {
  return link(objectParts(subject, subject.namespace, subject.name));
}

function titleOf({ kind, namespace, name }: Subject): string {
  return plainText(`${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`);
}
