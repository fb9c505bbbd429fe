import { execFileSync } from 'node:child_process';
import { startStore, type TestStore } from '@kubelab/rpc/testing';
import { MAIN } from './processes.ts';

/** A store with etcd's API: a real etcd or etcd-lite. The same tests must pass with both. */
export interface Target {
  readonly name: string;
  /** The reason to skip the tests for this target, such as etcd not being installed. False if the tests should run. */
  readonly skip: string | false;
  start(flags?: readonly string[]): Promise<TestStore>;
}

export const targets: readonly Target[] = [
  {
    name: 'etcd',
    skip: isInstalled('etcd') ? false : 'no etcd on this machine',
    start: (flags = []) => startStore('etcd', flags),
  },
  { name: 'etcd-lite', skip: false, start: (flags = []) => startStore(process.execPath, [MAIN, ...flags]) },
];

/** Whether the installed etcd is 3.4, as on Debian 12. etcd-lite follows later releases, where some messages differ. */
export const isEtcd34 =
  isInstalled('etcd') && /Version: 3\.4\./.test(execFileSync('etcd', ['--version'], { encoding: 'utf8' }));

export function isInstalled(program: string): boolean {
  try {
    execFileSync('sh', ['-c', `command -v ${program}`], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}
