import { bytesOf, PermissionType } from '@kubelab/rpc/etcd';
import type { RawClient } from './raw-client.ts';

/**
 * Creates root and four other users. `reader` may read keys that start with `r`, and `writer` may write keys
 * that start with `w`. `both` may read and write keys that start with `b`, and `idle` has no permissions.
 * Each password is `<name>-pw`.
 */
export async function makeUsers(client: RawClient): Promise<void> {
  const auth = (rpc: string, request: object): Promise<object> => client.call('Auth', rpc, request);
  await auth('RoleAdd', { name: 'root' });
  const roles = [
    ['reader', PermissionType.READ, 'r'],
    ['writer', PermissionType.WRITE, 'w'],
    ['both', PermissionType.READWRITE, 'b'],
  ] as const;
  for (const [name, permType, key] of roles) {
    await auth('RoleAdd', { name });
    const rangeEnd = bytesOf(String.fromCharCode(key.charCodeAt(0) + 1));
    await auth('RoleGrantPermission', { name, perm: { permType, key: bytesOf(key), rangeEnd } });
  }
  for (const name of ['root', 'reader', 'writer', 'both', 'idle']) {
    await auth('UserAdd', { name, password: `${name}-pw` });
    if (name !== 'idle') await auth('UserGrantRole', { user: name, role: name });
  }
}

/** Enables authentication while `run` is running. */
export async function withAuth<T>(client: RawClient, run: () => Promise<T>): Promise<T> {
  await client.call('Auth', 'AuthEnable');
  try {
    return await run();
  } finally {
    await client.call('Auth', 'AuthDisable', {}, await client.login('root', 'root-pw'));
  }
}
