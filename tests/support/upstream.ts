import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './lab.ts';

/**
 * The folder that `scripts/install-upstream.sh` installs into. Set `KUBELAB_TEST_UPSTREAM` to override it.
 */
export const UPSTREAM_DIR = process.env.KUBELAB_TEST_UPSTREAM ?? join(ROOT, '.cache/upstream/bin');

const missing = ['etcd', 'kube-apiserver', 'kube-scheduler', 'kube-controller-manager', 'kubectl'].filter(
  (name) => !existsSync(join(UPSTREAM_DIR, name)),
);

/** The reason to skip tests that need upstream's programs, or false. */
export const withoutUpstream =
  missing.length > 0 &&
  `${UPSTREAM_DIR} lacks ${missing.join(', ')}: scripts/install-upstream.sh brings them where micromamba and apt are installed`;
