import { EtcdError } from '../core/errors.ts';
import type { Member } from '../shell/member.ts';
import type { Guard } from './routes.ts';

/**
 * CONF-6: the requests that a learner serves, as in etcd's `isRPCSupportedForLearner`. A learner may be far
 * behind and has no vote, so it only serves local requests: status, serializable reads and snapshots.
 */
export function learnerGuard({ clusterView }: Pick<Member, 'clusterView'>): Guard {
  return (request, call) => {
    if (clusterView.isLearner && !isSupported(call.path, request)) throw new EtcdError('learnerNotSupported');
  };
}

function isSupported(path: string, request: unknown): boolean {
  switch (path) {
    case '/etcdserverpb.Maintenance/Status':
    case '/etcdserverpb.Maintenance/Snapshot':
      return true;
    case '/etcdserverpb.KV/Range':
      return (request as { readonly serializable: boolean }).serializable;
    default:
      return false;
  }
}
