import assert from 'node:assert/strict';
import { stripVTControlCharacters } from 'node:util';
import { eventually } from '@kubelab/component-base/testing';
import { visitPage } from './control.ts';

/**
 * The timeout for one command. `kubelab demo` only returns after a request has passed through its Ingress,
 * frontend and counter.
 */
export const WAIT_MS = 400_000;

/** Starts a light lab with real nodes, and checks that the demo runs before and after a node is killed. */
export async function checkLightLab(
  driver: string,
  kubelab: (line: string) => Promise<string>,
): Promise<void> {
  assert.match(await kubelab(`up --light --driver ${driver} --nodes 2`), /is ready/);
  assert.match(await kubelab('demo'), /The demo is running/);
  const { members } = await (await visitPage((await kubelab('open')).trim())).read();
  assert.deepEqual(members.flatMap(({ name, isLeader }) => (isLeader ? [name] : [])).toSorted(), [
    'controller-manager-1',
    'scheduler-1',
  ]);

  await kubelab('kill node-1');
  const isLeft = async () => /node-1 +Unknown/.test(stripVTControlCharacters(await kubelab('status')));
  await eventually('the killed node is silent', isLeft, 120_000, 2000);
  assert.match(await kubelab('demo'), /The demo is running: the frontend on node-2, the counter on node-2/);
}
