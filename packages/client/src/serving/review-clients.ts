import type { Flags, FlagSpecs } from '@kubelab/component-base';
import { createClient } from '../kube-client.ts';
import { loadKubeconfig } from '../kubeconfig.ts';
import type { RuntimeDeps } from '../types.ts';
import type { ReviewClients } from './delegated-auth.ts';

/**
 * The flags with which kubeadm configures delegated authentication and authorization for the scheduler and
 * the controller manager.
 */
export const delegationFlags = {
  'authentication-kubeconfig': {
    type: 'string',
    description:
      'kubeconfig for authenticating callers: TokenReviews and the cluster’s client CA; default: --kubeconfig',
  },
  'authentication-skip-lookup': {
    type: 'boolean',
    default: false,
    description: 'do not read the client CA from the cluster',
  },
  'authorization-kubeconfig': {
    type: 'string',
    description: 'kubeconfig for the SubjectAccessReviews that authorize callers; default: --kubeconfig',
  },
  'authorization-always-allow-paths': {
    type: 'list',
    description:
      'paths that anyone may request, such as /metrics; a trailing * matches a prefix. Health checks are always public',
  },
  'requestheader-client-ca-file': {
    type: 'string',
    description: 'has no effect: users that a proxy names in headers are never accepted',
  },
} as const satisfies FlagSpecs;

interface Context extends RuntimeDeps {
  readonly flags: Flags<typeof delegationFlags>;
  readonly onStop: (stop: () => void) => void;
}

export async function reviewClients(context: Context): Promise<ReviewClients> {
  const { flags, onStop } = context;
  const open = async (path: string | undefined) => {
    if (path === undefined || path === '') return undefined;
    const client = createClient(await loadKubeconfig(path, { userAgent: 'kubelab-delegated-auth' }), context);
    onStop(() => client.close({ isFinal: true }));
    return client;
  };
  return {
    looksUpClientCa: !flags['authentication-skip-lookup'],
    allowsAnonymous: true,
    publicPaths: flags['authorization-always-allow-paths'],
    tokenClient: await open(flags['authentication-kubeconfig']),
    accessClient: await open(flags['authorization-kubeconfig']),
  };
}
