import { execFileSync } from 'node:child_process';
import { startStore, type TestStore } from '@kubelab/rpc/testing';
import { MAIN } from './processes.ts';

/** A store with etcd's API: a real etcd or etcd-lite. The same tests must pass with both. */
export interface Target {
  readonly name: string;
  /**
   * The reason to skip the tests for this target, such as etcd not being installed. False if the tests should
   * run.
   */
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

const etcdVersion = isInstalled('etcd')
  ? /Version: (\S+)/.exec(execFileSync('etcd', ['--version'], { encoding: 'utf8' }))?.[1]
  : undefined;

/**
 * Whether the installed etcd is 3.4, as on Debian 12. etcd-lite follows later releases, where some messages
 * differ.
 */
export const isEtcd34 = etcdVersion?.startsWith('3.4.') === true;

/** Returns the reason to skip a case if the target is an etcd older than `version`, and otherwise false. */
export function needsEtcd(target: Target, version: string | undefined): string | false {
  if (target.name !== 'etcd' || version === undefined || etcdVersion === undefined) return false;
  const isOlder = etcdVersion.localeCompare(version, 'en', { numeric: true }) < 0;
  return isOlder && `needs etcd ${version} or later, but ${etcdVersion} is installed`;
}

export function isInstalled(program: string): boolean {
  try {
    execFileSync('sh', ['-c', `command -v ${program}`], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}
