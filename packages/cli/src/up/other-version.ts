import { KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import { agrees, type Reporter } from '../reporter.ts';

const VARIABLE = 'KUBELAB_ANY_VERSION';

/**
 * Throws unless the user accepts kubelab's Kubernetes in place of what `settings` ask for. Otherwise, a test
 * matrix would pass on versions that it never ran.
 */
export async function requireOwnVersion(settings: readonly string[], report: Reporter): Promise<void> {
  if (settings.length === 0) return;

  const problem = `kubelab runs only its own Kubernetes ${KUBERNETES_VERSION}, and cannot use ${settings.join(' or ')}`;
  if (process.env[VARIABLE] === '1')
    return report.info(`Using Kubernetes ${KUBERNETES_VERSION}, because ${VARIABLE} is set.`);
  if (!(await agrees(report, `${problem}.`, `Use Kubernetes ${KUBERNETES_VERSION} instead?`)))
    throw new UsageError(problem, `set ${VARIABLE}=1 to use Kubernetes ${KUBERNETES_VERSION} instead`);
}
