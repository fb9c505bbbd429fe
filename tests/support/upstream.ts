/** Finds Kubernetes' own programs and etcd, for the tests and benchmarks that run them. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import { ROOT } from './lab.ts';

/**
 * The folder that `scripts/install-upstream.sh` installs into. Set `KUBELAB_TEST_UPSTREAM` to override it.
 */
export const UPSTREAM_DIR = resolve(process.env.KUBELAB_TEST_UPSTREAM || join(ROOT, '.cache/upstream/bin'));

const PROGRAMS = ['etcd', 'kube-apiserver', 'kube-scheduler', 'kube-controller-manager', 'kubectl'];

/**
 * Returns the reason to skip tests that need the programs, or false. Throws if a program is from another
 * minor version than kubelab's, because a comparison with it would report the differences between the
 * versions.
 */
export function withoutPrograms(programs = PROGRAMS, folder = UPSTREAM_DIR): string | false {
  const missing = programs.filter((name) => !existsSync(join(folder, name)));
  if (missing.length > 0)
    return `${folder} lacks ${missing.join(', ')}: run scripts/install-upstream.sh, or set KUBELAB_TEST_UPSTREAM`;

  for (const name of programs.filter((one) => one !== 'etcd')) {
    const args = name === 'kubectl' ? ['version', '--client'] : ['--version'];
    const output = execFileSync(join(folder, name), args, { encoding: 'utf8' });
    const [version = 'of an unknown version'] = /\bv\d+\.\d+\.\S+/.exec(output) ?? [];
    if (version.startsWith(`v1.${KUBERNETES_MINOR}.`)) continue;
    const fix = 'run scripts/install-upstream.sh, or set KUBELAB_TEST_UPSTREAM to another folder';
    throw new Error(
      `${join(folder, name)} is ${version}, but kubelab implements 1.${KUBERNETES_MINOR}: ${fix}`,
    );
  }
  return false;
}

/** The reason to skip tests that need all of the programs, or false. */
export const withoutUpstream = withoutPrograms();
