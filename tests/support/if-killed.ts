/** Tells the test runner what to remove if this process cannot do it (scripts/test-runner/leftovers.ts). */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Leftover } from '../../scripts/test-runner/leftovers.ts';

const LIST = process.env.KUBELAB_TEST_LEFTOVERS;
const KUBELAB = join(import.meta.dirname, '../../kubelab');

/** False if the file was started directly, as with `node --test`. */
export const HAS_RUNNER = LIST !== undefined;

export function removeIfKilled(leftover: Leftover): void {
  if (LIST !== undefined) appendFileSync(LIST, `${JSON.stringify(leftover)}\n`);
}

/** Registers every lab in this `KUBELAB_HOME`, and the temporary folder that is or contains it. */
export function removeLabsIfKilled(home: string, folder = home): void {
  const script = `for plan in "$KUBELAB_HOME"/*/lab.json; do
    [ ! -e "$plan" ] || "$0" down --name "$(basename "$(dirname "$plan")")" || failed=1
  done
  [ -z "$failed" ]`;
  removeIfKilled({ folder, command: ['env', `KUBELAB_HOME=${home}`, 'sh', '-c', script, KUBELAB] });
}

/** Registers a Compose project on the current engine, and its folder. */
export function removeProjectIfKilled(project: string, folder: string): void {
  const script = `for kind in container volume network; do
    all=; force=; [ $kind != container ] || { all=--all; force=--force; }
    ids=$(docker $kind ls $all --quiet --filter "label=com.docker.compose.project=$0")
    [ -z "$ids" ] || docker $kind rm $force $ids
  done`;
  const engine = `DOCKER_HOST=${process.env.DOCKER_HOST ?? ''}`;
  removeIfKilled({ folder, command: ['env', engine, 'sh', '-ec', script, project] });
}
