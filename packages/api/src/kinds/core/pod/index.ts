import type { Pod } from '../../../generated/types.ts';
import { podQosClass } from '../../../helpers/pod-resources.ts';
import { isPodTerminal } from '../../../helpers/pods.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { copyAppArmorAnnotations } from '../../shared/pod-template/annotations.ts';
import { mirrorServiceAccount } from '../../shared/pod-template/defaults.ts';
import { podWarnings } from '../../shared/pod-template/warnings.ts';
import { hostnameWarnings, onCreate } from '../../shared/warnings.ts';
import { defaultPod, defaultPodLevelResources, keepStoredProtocols } from './defaults.ts';
import { podFields } from './fields.ts';
import { podQuota } from './quota.ts';
import { validatePodStatus } from './status.ts';
import {
  firstPodStatus,
  keepOmittedResources,
  keepOmittedStatus,
  keepToEphemeralContainers,
  keepToResources,
  mergeLabelKeys,
} from './strategy.ts';
import { podPrinter } from './table.ts';
import { validatePod } from './validation.ts';

/** Most rules for the spec are shared with pod templates, and are in `shared/pod-template`. */
export const podRules: KindRules<Pod> = {
  podSpecPath: 'spec',
  applyDefaults: defaultPod,
  desiredState: ({ spec }) => spec,
  firstStatus: firstPodStatus,
  prepareForCreate: (pod) => {
    mirrorServiceAccount(pod.spec);
    mergeLabelKeys(pod);
    copyAppArmorAnnotations(pod);
    defaultPodLevelResources(pod.spec);
    pod.status = { ...pod.status, qosClass: podQosClass(pod) };
  },
  prepareForUpdate: (pod, old) => {
    mirrorServiceAccount(pod.spec);
    keepStoredProtocols(pod, old);
    keepOmittedResources(pod, old);
  },
  statusIgnores: ['ownerReferences'],
  subresources: {
    status: keepOmittedStatus,
    ephemeralcontainers: keepToEphemeralContainers,
    resize: keepToResources,
  },
  validate: validatePod,
  validateStatus: validatePodStatus,
  warnings: onCreate((pod) => [...hostnameWarnings(pod, "the Pod's hostname"), ...podWarnings(pod, '')]),
  deletion: { answersWithObject: true, gracePeriod },
  fields: podFields,
  quota: podQuota,
  printer: podPrinter,
};

function gracePeriod(pod: Pod, asked: number | undefined): number {
  // No container is running, so there is nothing to wait for.
  if (!pod.spec.nodeName || isPodTerminal(pod)) return 0;
  const seconds = asked ?? pod.spec.terminationGracePeriodSeconds ?? 0;
  return seconds < 0 ? 1 : seconds;
}
