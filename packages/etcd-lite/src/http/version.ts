import { ETCD_VERSION } from '../services/maintenance.ts';
import { onlyGet } from './message.ts';

/** etcd reports the version that all members support. Here all members have the same version. */
export const CLUSTER_VERSION = ETCD_VERSION.replace(/\.\d+$/, '.0');

export const versionHandler = onlyGet(() => ({
  status: 200,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ etcdserver: ETCD_VERSION, etcdcluster: CLUSTER_VERSION }),
}));
