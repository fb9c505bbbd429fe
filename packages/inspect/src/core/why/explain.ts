/** The answer of `kubelab why` and of the page. Pure. */
import type { PersistentVolumeClaim, Pod, Service } from '@kubelab/api';
import { plainText } from '../plain-text.ts';
import { whyStays } from './deletion.ts';
import { whyEvicted } from './eviction.ts';
import type { Explanation, Facts } from './facts.ts';
import { whyClaim, whyPod } from './pod.ts';
import { whyRollout, type Workload, WORKLOADS } from './rollout.ts';
import { whyNoEndpoints } from './service.ts';

const CHARACTERS_MAX = 1000;

/** Undefined if nothing is wrong with the object, or if nothing is known of it. */
export function explain(facts: Facts): Explanation | undefined {
  const found = find(facts);
  if (found === undefined) return undefined;
  // Messages may contain what a container has printed.
  const safe = (text: string) => plainText(text.replace(/\s+/g, ' '), CHARACTERS_MAX);
  const { cause, answer, evidence, next } = found;
  return { cause, answer: safe(answer), evidence: evidence.map(safe), next: safe(next) };
}

function find(facts: Facts): Explanation | undefined {
  const { object, subject } = facts;
  const kind = subject.group === '' || subject.group === 'apps' ? subject.kind : '';
  const awaited = facts.awaited && find(facts.awaited);
  if (!facts.isGone && object?.metadata.deletionTimestamp !== undefined) {
    const stays = whyStays(facts, object, awaited);
    // While a pod goes as it should, the question is who has ended it.
    return (
      (kind === 'Pod' && stays.cause === 'ending' ? whyEvicted(facts as Facts<Pod>) : undefined) ?? stays
    );
  }
  if (kind === 'Pod') return whyPod(facts as Facts<Pod>);
  if (object === undefined) return undefined;
  if (kind === 'PersistentVolumeClaim') return whyClaim(facts as Facts<PersistentVolumeClaim>);
  if (kind === 'Service') return whyNoEndpoints(facts, object as Service, awaited);
  return WORKLOADS.has(kind) ? whyRollout(facts, object as Workload, awaited) : undefined;
}

/** The explanation as text, for a terminal. */
export function renderExplanation({ answer, evidence, next }: Explanation): string {
  return [answer, ...evidence.map((line) => `  ${line}`), `Next: ${next}`, ''].join('\n');
}
