import { loadProto, type ServiceDefinition } from '../proto.ts';

const NAMES = {
  KV: 'etcdserverpb.KV',
  Watch: 'etcdserverpb.Watch',
  Lease: 'etcdserverpb.Lease',
  Cluster: 'etcdserverpb.Cluster',
  Maintenance: 'etcdserverpb.Maintenance',
  Auth: 'etcdserverpb.Auth',
  Lock: 'v3lockpb.Lock',
  Election: 'v3electionpb.Election',
  Health: 'grpc.health.v1.Health',
} as const;

/**
 * The definitions of etcd's services. Each is created on first use, because most processes that load this
 * file call few or none.
 */
export const etcdServices = {} as Readonly<Record<keyof typeof NAMES, ServiceDefinition>>;

for (const [key, name] of Object.entries(NAMES)) {
  let service: ServiceDefinition | undefined;
  const get = () => (service ??= loadProto('etcd-services').service(name));
  Object.defineProperty(etcdServices, key, { get, enumerable: true });
}
