/**
 * The role that each RPC requires regardless of its request, keyed by path. Other RPCs are authorized per request: keys and leases in
 * `services/` and `apply`, users and roles in `apply`.
 */
export const POLICY: Readonly<Record<string, 'root' | 'user'>> = {
  '/etcdserverpb.Cluster/MemberAdd': 'root',
  '/etcdserverpb.Cluster/MemberRemove': 'root',
  '/etcdserverpb.Cluster/MemberUpdate': 'root',
  '/etcdserverpb.Cluster/MemberPromote': 'root',
  '/etcdserverpb.Cluster/MemberList': 'user',
  '/etcdserverpb.Maintenance/Defragment': 'root',
  '/etcdserverpb.Maintenance/Snapshot': 'root',
  '/etcdserverpb.Maintenance/Hash': 'root',
  '/etcdserverpb.Maintenance/HashKV': 'root',
  '/etcdserverpb.Maintenance/MoveLeader': 'root',
  '/etcdserverpb.Maintenance/Downgrade': 'root',
  '/etcdserverpb.Maintenance/Status': 'user',
};
