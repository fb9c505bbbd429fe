import { plainText } from '@kubelab/inspect/plain-text';
import type { ScanFinding, Subject } from '@kubelab/inspect/why';
import { useDiagnosis } from '../api/use-diagnosis.ts';
import { link } from '../shell/route.ts';
import { Evidence, NextStep } from './evidence.tsx';
import { objectParts } from './kinds.ts';

const PROBLEMS_MAX = 20;
const AFFECTED_MAX = 6;

/** Lists what `kubelab why` finds in a namespace, or in the whole cluster. */
export function Problems({ namespace }: { namespace?: string }) {
  const { found, error } = useDiagnosis(namespace ?? '', async (read, nowMs, readText) =>
    (await import('./live-questions.ts')).scan(read, namespace, nowMs, readText),
  );
  const { problems = [], warnings = [], details = [], unread = [] } = found ?? {};
  return (
    <section class="problems" aria-label="Problems">
      <h2 class="label">Problems</h2>
      <p class="quiet">
        {error === undefined
          ? (found?.summary ?? 'Examining …')
          : `The cluster could not be examined: ${error}`}
      </p>
      {problems.slice(0, PROBLEMS_MAX).map((each) => (
        <Problem key={`${hrefOf(each.subject)} ${each.explanation.cause}`} {...each} />
      ))}
      {problems.length > PROBLEMS_MAX && (
        <p class="quiet">
          <code>kubelab why -A</code> also lists the other {problems.length - PROBLEMS_MAX}.
        </p>
      )}
      {warnings.slice(0, PROBLEMS_MAX).map((each) => (
        <Problem key={`? ${hrefOf(each.subject)} ${each.explanation.cause}`} {...each} isPossible />
      ))}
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

function Problem({ subject, explanation, affected, isPossible }: ScanFinding & { isPossible?: boolean }) {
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
        {[subject, ...affected.slice(0, AFFECTED_MAX)].map((each) => (
          <a key={hrefOf(each)} class="tag" href={hrefOf(each)}>
            {titleOf(each)}
          </a>
        ))}
        {affected.length > AFFECTED_MAX && `and ${affected.length - AFFECTED_MAX} more`}
      </p>
    </details>
  );
}

function hrefOf(subject: Subject): string {
  return link(objectParts(subject, subject.namespace, subject.name));
}

function titleOf({ kind, namespace, name }: Subject): string {
  return plainText(`${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`);
}
