/** Shows a problem that blocks all writes, such as a full disk, in the output of `why` and `status`. */
import type { Diagnosis, Explanation, Scan } from '@kubelab/inspect/why';
import { counted } from '../core/text.ts';
import { forCompose } from '../terminal.ts';

/** Returns the explanation as one paragraph. */
export function asParagraph({ answer, next }: Explanation, ...details: string[]): string {
  return [answer, ...details, next.replaceAll('`', '"')].join(' ');
}

/** Puts the problem of this component before the other problems, which it may have caused. */
export function withLabProblem(
  diagnosis: Diagnosis | Scan,
  name: string,
  found: Explanation | undefined,
): Diagnosis | Scan {
  if (found === undefined) return diagnosis;

  const explanation = { ...found, next: forCompose(found.next), changes: [] };
  if (!('problems' in diagnosis)) {
    if (diagnosis.outcome === 'healthy')
      return { ...diagnosis, details: [...diagnosis.details, `note: ${found.answer} ${explanation.next}`] };
    const evidence = [...found.evidence, diagnosis.summary];
    return {
      ...diagnosis,
      outcome: 'problem',
      summary: found.answer,
      explanation: { ...explanation, evidence },
    };
  }

  const subject = {
    group: '',
    version: '',
    resource: '',
    kind: 'Component',
    namespace: undefined,
    name,
  };
  // Leases expire because etcd rejects their renewal.
  const { effects = [], others = [] } = Object.groupBy(diagnosis.problems, (each) =>
    each.explanation.cause === 'lease' ? 'effects' : 'others',
  );
  const affected = effects.flatMap((each) => [each.subject, ...each.affected]);
  const problems = [{ subject, explanation, affected }, ...others];
  const place = diagnosis.namespace === undefined ? 'the cluster' : `namespace ${diagnosis.namespace}`;
  const summary = `Found ${counted(problems.length, 'problem')} in ${place}.`;
  return { ...diagnosis, outcome: 'problem', summary, details: [], explanation, problems };
}
