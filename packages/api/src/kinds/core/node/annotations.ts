/** Validates the annotations that configured scheduling before nodes had taints. They have no effect. */
import { attempt } from '@kubelab/component-base';
import { invalid, ratcheted, required } from '../../../field-errors.ts';
import type { Errors } from '../../shared/checks.ts';
import { validateListAnnotation } from '../../shared/json-annotations.ts';
import { validateTaints } from '../../shared/pod-template/affinity.ts';

const PATH = 'metadata.annotations';
const TAINTS = 'scheduler.alpha.kubernetes.io/taints';
const AVOID_PODS = 'scheduler.alpha.kubernetes.io/preferAvoidPods';

interface AvoidPods {
  readonly preferAvoidPods?: readonly { podSignature?: { podController?: { controller?: unknown } } }[];
}

export function* validateNodeAnnotations(annotations: Readonly<Record<string, string>> = {}): Errors {
  yield* validateListAnnotation(annotations, TAINTS, 'Taint', validateTaints, PATH);
  if (annotations[AVOID_PODS]) yield* ratcheted(validateAvoidPods(annotations[AVOID_PODS]));
}

function* validateAvoidPods(text: string): Errors {
  const owners = attempt(() =>
    ((JSON.parse(text) as AvoidPods).preferAvoidPods ?? []).map((entry) => entry.podSignature?.podController),
  );
  if (owners === undefined) yield invalid(`${PATH}.AvoidPods`, AVOID_PODS, 'must be a JSON object');
  for (const [index, owner] of (owners ?? []).entries()) {
    const at = `${PATH}.${AVOID_PODS}[${index}].PodSignature`;
    if (!owner) yield required(at);
    else if (owner.controller !== true)
      yield invalid(`${at}.PodController.Controller`, false, 'must point to a controller');
  }
}
