import assert from 'node:assert/strict';
import type { Node, Pod } from '../support/objects.ts';
import { isTrue, soon } from './cluster.ts';
import { labOf } from './driver-part.ts';
import type { Guest } from './guest.ts';
import { NODE_PREFIX } from './home-disk.ts';
import { checkDown, checkUp } from './lab-checks.ts';
import { checkLesson } from './lesson-part.ts';
import { step } from './steps.ts';
import { USER } from './system-disk.ts';

/**
 * Use `--light`, because each process takes minutes to start under emulation. A lab with separate processes
 * is tested later, in the lesson check.
 */
const FLAGS = '--driver docker --light --nodes 2 --wait 15m';
const DEMO = '--namespace=kubelab-demo';

/** Tests a new user's first steps, on arm64 and without sudo. */
export function arm64Part(guest: Guest): void {
  const lab = {
    ...labOf(guest, 'docker', USER.name),
    up: `PATH=${NODE_PREFIX}/bin:$PATH npm start --no-update-notifier -- ${FLAGS}`,
  };
  const { cluster } = lab;
  const kubelab = (words: string) => guest.ok(USER.name, `./kubelab ${words}`);
  const inPod = ({ metadata }: Pod, ...words: readonly string[]) =>
    cluster.kubectl(['exec', DEMO, metadata.name, '--', ...words]);

  /** Returns the demo's counter pod, and a frontend pod on a different node. */
  async function demoPods(): Promise<{ readonly counter: Pod; readonly front: Pod }> {
    const [counter] = await cluster.readyPods(1, DEMO, '--selector=app=counter');
    const fronts = await cluster.readyPods(3, DEMO, '--selector=app=front');
    const front = fronts.find(({ spec }) => spec.nodeName !== counter?.spec.nodeName);
    assert.ok(counter && front);
    return { counter, front };
  }

  const askCounter = (from: Pod): Promise<{ readonly node: string; readonly count: number }> =>
    soon('the Service responds', async () =>
      JSON.parse(await inPod(from, 'wget', '-T', '20', '-qO-', 'http://counter/')),
    );

  checkUp(lab);

  step('the nodes are labelled arm64', async () => {
    const nodes = await cluster.list<Node>('nodes', '--selector=kubernetes.io/arch=arm64');
    assert.equal(nodes.length, 2);
  });

  step('the demo responds through its Ingress', async () => {
    assert.match(await kubelab('demo --wait 15m'), /The demo is running/);
  });

  step('exec runs an arm64 program, which reaches a Service on the other node', async () => {
    const { counter, front } = await demoPods();
    assert.equal(await inPod(front, 'uname', '-m'), 'aarch64\n');
    assert.equal((await askCounter(front)).node, counter.spec.nodeName);
  });

  step("a killed node's counter continues on the other node", async () => {
    const { counter, front } = await demoPods();
    const before = await askCounter(front);
    await kubelab(`kill ${counter.spec.nodeName}`);
    await cluster.readyPods(
      1,
      DEMO,
      '--selector=app=counter',
      `--field-selector=spec.nodeName=${front.spec.nodeName}`,
    );
    const after = await askCounter(front);
    assert.equal(after.node, front.spec.nodeName);
    assert.ok(after.count > before.count, `${after.count} after ${before.count}`);
    const ready = (await cluster.list<Node>('nodes')).filter((node) => isTrue('Ready', node));
    assert.deepEqual(
      ready.map(({ metadata }) => metadata.name),
      [front.spec.nodeName],
    );
  });

  checkDown(lab);
  checkLesson(guest);
}
