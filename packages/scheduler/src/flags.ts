import { apiClientFlags, delegationFlags, leaderElectionFlags, servingFlags } from '@kubelab/client';
import type { FlagSpecs } from '@kubelab/component-base';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';
import { DEFAULT_SCHEDULER_NAME } from './profile.ts';

/** The scheduler's flags, with upstream's names and defaults. */
export const flags = {
  kubeconfig: {
    type: 'string',
    required: true,
    description: 'the kubeconfig file with the API server and the credentials to use',
  },
  master: {
    type: 'list',
    description: "the URLs of the API servers (https:// or grpcs://), used instead of the kubeconfig's",
  },
  config: {
    type: 'string',
    description: 'a KubeSchedulerConfiguration file (YAML or JSON) with profiles, plugins and extenders',
  },
  'scheduler-name': {
    type: 'string',
    default: DEFAULT_SCHEDULER_NAME,
    description: 'the spec.schedulerName of the pods to schedule, unless --config has profiles',
  },
  ...featureGatesFlag,
  ...servingFlags(10259),
  ...delegationFlags,
  ...apiClientFlags,
  ...leaderElectionFlags,
  'leader-elect-resource-name': {
    type: 'string',
    default: 'kube-scheduler',
    description: 'the name of the Lease',
  },
} as const satisfies FlagSpecs;
