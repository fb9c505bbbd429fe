import assert from 'node:assert/strict';
import { test } from 'node:test';
import { onlyPrograms } from '../../testing/programs.ts';
import { docker, inspectContainers } from './engine.ts';

/**
 * Returns the script of a fake `docker` command. It prints the error message `words` for each container ID
 * that starts with 0.
 */
const engine = (words: string) => `shift 5; code=0
  for id; do case $id in 0*) echo '${words}' | sed "s/ID/$id/" >&2; code=1;; *) echo "line of $id";; esac; done
  exit $code`;

for (const words of [
  'Error response from daemon: No such container: ID',
  'Error: No such object: ID',
  'Error: no such container "ID"',
]) {
  test(`inspectContainers omits containers that were removed after being listed: ${words}`, async (t) => {
    onlyPrograms(t, { docker: engine(words) });
    assert.deepEqual(await inspectContainers(['a1', '01', 'b2', '02'], ''), ['line of a1', 'line of b2']);
    assert.deepEqual(await inspectContainers(['01'], ''), []);
  });
}

test('other engine errors are rethrown', async (t) => {
  onlyPrograms(t, { docker: engine('the layer of ID is damaged') });
  await assert.rejects(inspectContainers(['a1', '01'], ''), /the layer of 01 is damaged/);
});

for (const words of [
  'Cannot connect to the Docker daemon at unix://$PWD/socket. Is the docker daemon running?',
  'error during connect: Get http://docker/_ping: dial unix $PWD/socket: connect: resource temporarily unavailable',
]) {
  test(`a command that cannot connect is repeated only if the engine's socket exists: ${words}`, async (t) => {
    onlyPrograms(t, {
      docker: `[ ! -e socket ] || exec echo done; [ $1 = gone ] || : >socket; echo "${words}" >&2; exit 1`,
    });
    await assert.rejects(docker('gone'), { hasNoAnswer: true });
    assert.equal(await docker('busy'), 'done\n');
  });
}
