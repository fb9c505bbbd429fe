/** Explains why a PodDisruptionBudget blocks evictions or protects no pods. */
import type { Pod, PodDisruptionBudget } from '@kubelab/api';
import { getCondition } from '@kubelab/api/conditions';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import { isPodTerminal } from '@kubelab/api/pods';
import { advise, change } from './changes.ts';
import {
  because,
  CHECK_CONTROLLER,
  conditionText,
  eventText,
  findEvent,
  healthy,
  kubectl,
  nameOf,
  patch,
  through,
  title,
  waitThen,
} from './facts.ts';
import { BUDGETS, PODS } from './kinds.ts';
import { inTrouble, noPodsStep, selecting } from './pods.ts';
import type { Rules } from './rules.ts';
import { whyWorkloadLacksPods, workloadWith } from './workloads.ts';

export const budgetRules: Rules<
  PodDisruptionBudget,
  { pods: readonly Pod[]; rival: PodDisruptionBudget | undefined }
> = {
  needsController: true,
  async gather({ metadata, spec, status }, look) {
    const pods =
      spec?.selector === undefined
        ? []
        : (await look.list<Pod>(PODS, selecting(spec.selector))).filter((pod) => !isPodTerminal(pod));
    const rival = (await look.list<PodDisruptionBudget>(BUDGETS)).find((other) => {
      const selector = labelSelectorMatcher(other.spec?.selector);
      return other.metadata.uid !== metadata.uid && pods.some((pod) => selector.matches(pod.metadata.labels));
    });
    const own = labelSelectorMatcher(spec?.selector);
    const awaited =
      pods.length < Math.max(1, status?.expectedPods ?? 0) && inTrouble(pods) === undefined
        ? await workloadWith((template) => own.matches(template.metadata?.labels), look)
        : await look.about(PODS, inTrouble(pods));
    return { pods, rival, awaited };
  },
  explain(facts, pod) {
    const { object: budget, pods = [], rival } = facts;
    const {
      disruptionsAllowed = 0,
      currentHealthy = 0,
      desiredHealthy = 0,
      expectedPods = 0,
      observedGeneration = 0,
    } = budget.status ?? {};
    const counts = `pods: ${expectedPods} expected, ${currentHealthy} healthy, ${desiredHealthy} required`;
    const blocks = `${title(facts)} blocks evictions and drains because`;
    if (pods.length === 0) {
      const next = noPodsStep(facts);
      return (
        whyWorkloadLacksPods(facts, `${title(facts)} protects nothing`, pod) ??
        because(
          'selector',
          `${title(facts)} protects nothing because its selector matches no pods.`,
          [],
          next,
        )
      );
    }
    if (rival !== undefined) {
      const remove = change('delete-budget', kubectl(facts, 'delete', 'pdb', nameOf(rival)));
      const next =
        JSON.stringify(rival.spec) === JSON.stringify(budget.spec)
          ? advise`Both budgets are the same, so delete one, for example with ${remove}.`
          : 'Change one of the selectors, or delete the budget whose limit you do not need.';
      return because('overlap', `${blocks} budget ${nameOf(rival)} selects the same pods.`, [], next);
    }
    const allowed = getCondition(budget.status?.conditions, 'DisruptionAllowed');
    if (
      allowed?.reason === 'SyncFailed' ||
      (expectedPods === 0 && findEvent(facts, ['UnmanagedPods']) !== undefined)
    ) {
      const next =
        'Use a whole number in `minAvailable`. A percentage or `maxUnavailable` only works for the pods of a scalable workload.';
      return because(
        'budget',
        `${blocks} it cannot tell how many pods to expect.`,
        [conditionText(allowed), eventText(facts.events[0])],
        next,
      );
    }
    if (observedGeneration < (budget.metadata.generation ?? 0))
      return because(
        'controller',
        `${blocks} no controller has processed its last change yet.`,
        [counts],
        CHECK_CONTROLLER,
      );
    if (disruptionsAllowed > 0)
      return healthy(
        `${title(facts)} is healthy: it allows ${disruptionsAllowed} of ${expectedPods} pods to be evicted.`,
        'its status, its pods and other budgets',
      );
    if (desiredHealthy < expectedPods)
      return pod === undefined
        ? because(
            'starting',
            `${blocks} too few of its pods are healthy.`,
            [counts],
            waitThen('ask `kubelab why` about the workload.'),
          )
        : through(`${blocks} too few of its pods are healthy.`, pod, counts);
    const spec =
      budget.spec?.minAvailable === undefined
        ? { maxUnavailable: 1 }
        : { minAvailable: Math.max(0, expectedPods - 1) };
    const demand =
      desiredHealthy > expectedPods
        ? `${desiredHealthy} available pods, but has only ${expectedPods}`
        : 'all of its pods to stay available';
    return because(
      'budget',
      `${blocks} it requires ${demand}.`,
      [counts],
      expectedPods > 1
        ? advise`Relax it with ${change('relax-budget', patch(facts, { spec }))}, or run more replicas.`
        : 'Run more replicas. A budget that allows an eviction now would let a drain stop the only pod.',
    );
  },
};
