import { runComponentHere } from '@kubelab/lab/self';

/**
 * Runs the same program as `kubelab images`: the image server, together with the tasks that the supervisor
 * adds to its process.
 */
export function main(argv: readonly string[]): Promise<void> {
  return runComponentHere('images', argv);
}

if (import.meta.main) await main(process.argv.slice(2));
