/** Explains why a HorizontalPodAutoscaler does not scale. */
import type { Deployment, HorizontalPodAutoscaler } from '@kubelab/api';
import { getCondition } from '@kubelab/api/conditions';
import { advise, change } from './changes.ts';
import {
  because,
  CHECK_CONTROLLER,
  conditionText,
  type Explanation,
  healthy,
  kubectl,
  patch,
  through,
  title,
} from './facts.ts';
import type { Known, Rules } from './rules.ts';
import { whyScaledToZero } from './workloads.ts';

export const autoscalerRules: Rules<HorizontalPodAutoscaler, { isTargetMissing: boolean }> = {
  needsController: true,
  async gather({ spec }, look) {
    const { apiVersion = '', kind, name } = spec.scaleTargetRef;
    const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
    const found = (await look.resources(group)).find((each) => each.group === group && each.kind === kind);
    const target = found && (await look.about(found, name));
    return { awaited: target, isTargetMissing: found === undefined || target?.isGone === true };
  },
  explain(facts, target) {
    const { spec, status } = facts.object;
    const { apiVersion, kind, name } = spec.scaleTargetRef;
    const [able, active, limited] = ['AbleToScale', 'ScalingActive', 'ScalingLimited'].map((type) =>
      getCondition(facts.object.status?.conditions, type),
    );
    if (facts.isTargetMissing === true) {
      const evidence = [
        `scaleTargetRef: apiVersion ${apiVersion ?? 'not set'}, kind ${kind}, name ${name}`,
        able?.status === 'False' ? conditionText(able) : undefined,
      ];
      return because(
        'target',
        `${title(facts)} cannot scale ${kind} ${name}, which does not exist.`,
        evidence,
        `Create the ${kind}, or correct \`scaleTargetRef\`.`,
      );
    }
    if (able?.status === 'False') {
      const next = 'Fix the error in the condition. The target must have a `scale` subresource.';
      return because('target', `${title(facts)} cannot scale ${kind} ${name}.`, [conditionText(able)], next);
    }
    if (active?.status === 'False') return whyInactive(facts, target);
    if (target !== undefined) return through(`The target of ${title(facts)} has a problem.`, target);
    if (active === undefined)
      return because(
        'starting',
        `${title(facts)} has not been evaluated yet.`,
        [conditionText(able)],
        CHECK_CONTROLLER,
      );
    if (limited?.status === 'True' && limited.reason === 'TooManyReplicas') {
      const raise = change('raise-maximum', patch(facts, { spec: { maxReplicas: spec.maxReplicas * 2 } }));
      const next = advise`If the load is expected, raise the maximum, for example with ${raise}.`;
      return because(
        'limit',
        `${title(facts)} wants more than its maximum of ${spec.maxReplicas} replicas.`,
        [conditionText(limited)],
        next,
      );
    }
    return healthy(
      `${title(facts)} is healthy: it has metrics, and wants ${status?.desiredReplicas} replicas.`,
      'its conditions and its target',
    );
  },
};

function whyInactive(facts: Known<HorizontalPodAutoscaler>, target?: Explanation): Explanation {
  const { kind, name } = facts.object.spec.scaleTargetRef;
  const active = getCondition(facts.object.status?.conditions, 'ScalingActive');
  const { reason = '', message = '' } = active ?? {};
  const evidence = [conditionText(active)];
  const address = `${kind.toLowerCase()}/${name}`;
  if (reason === 'ScalingDisabled' && facts.awaited !== undefined) {
    const disabled = `${title(facts)} is disabled while its target has 0 replicas.`;
    return { ...through(disabled, whyScaledToZero(facts.awaited), ...evidence), cause: 'target' };
  }
  if (reason === 'AmbiguousSelector')
    return because(
      'selector',
      `${title(facts)} selects the same pods as another autoscaler.`,
      evidence,
      'Delete one of the autoscalers, or give their targets different labels.',
    );
  const [, resource, container] = /missing request for (\w+)(?: in container (\S+))?/.exec(message) ?? [];
  if (resource !== undefined) {
    const request = `--requests=${resource}=${resource === 'cpu' ? '100m' : '100Mi'}`;
    const { containers = [] } = (facts.awaited?.object as Deployment | undefined)?.spec.template?.spec ?? {};
    // Without a container's name, the command would also overwrite the requests that are set.
    const lacking = containers.find(
      (each) => each.name === container && !each.resources?.requests?.[resource],
    );
    const next =
      lacking === undefined
        ? 'Give every container a request, including those that a webhook adds, and replace the pods that lack one.'
        : advise`Give every container a request, for example with
          ${change('set-requests', kubectl(facts, 'set', 'resources', address, '-c', lacking.name, request))}.`;
    return because(
      'requests',
      `${title(facts)} cannot compute utilization because the pods do not request ${resource}.`,
      evidence,
      next,
    );
  }
  const answer = `${title(facts)} cannot get its metrics.`;
  if (target !== undefined) return through(answer, target, ...evidence);
  const next = reason.includes('Resource')
    ? `New pods have no metrics for a short time. If this lasts, check ${kubectl(facts, 'top', 'pods')}.`
    : 'Install an adapter that serves this metric, or correct `metrics`.';
  return because('metrics', answer, evidence, next);
}
