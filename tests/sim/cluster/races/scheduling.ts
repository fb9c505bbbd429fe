import { Pod } from '@kubelab/api';
import { NAMESPACE, URGENT, WHOLE_NODE } from '../manifests.ts';
import { type Races, SCHEDULER } from './stage.ts';

const on = (node: string, spec = {}) => ({ nodeSelector: { 'kubernetes.io/hostname': node }, ...spec });
const BINDING = /^scheduler create .*binding$/;

export const SCHEDULING_RACES: Races = {
  async 'the results of bindings are lost'({ user, hold, lag, leader, loseResult, sleep }) {
    for (const [node, where] of [
      ['node-1', 'connection'],
      ['node-2', 'etcd'],
    ] as const) {
      void user.createPod(`first-${where}`, on(node), WHOLE_NODE);
      await hold(BINDING, async (caller) => {
        await user.createPod(`second-${where}`, on(node), WHOLE_NODE);
        await sleep(1500);
        void lag('pods', 3000, leader(SCHEDULER));
        loseResult(caller, where);
      });
      await sleep(4000);
    }
  },

  async 'pods change while they are bound'({ user, hold, remove, patch, get, until, sleep, expect }) {
    void user.createPod('moved', {}, WHOLE_NODE);
    await hold(BINDING, async ({ request }) => {
      const chosen = /node-\d/.exec(Buffer.from(request.body).toString())?.[0] ?? '';
      const other = chosen === 'node-1' ? 'node-2' : 'node-1';
      await patch(Pod, 'moved', { metadata: { labels: { edited: 'yes' } } });
      await user.createPod('fits', on(chosen), WHOLE_NODE);
      await sleep(100);
      const metadata = { name: 'moved', namespace: NAMESPACE };
      const binding = { apiVersion: 'v1', kind: 'Binding', metadata, target: { name: other } };
      await user.send('bind a pod', other, (client) =>
        client.createSubresource(Pod, metadata, 'binding', binding),
      );
      expect(
        await until(() => get(Pod, 'fits')?.spec.nodeName, 3000),
        'a pod gets the room that another has left',
      );
      await user.createPod('waits', on(other), WHOLE_NODE);
    });
    expect(!(await until(() => get(Pod, 'waits')?.spec.nodeName, 3000)), 'a bound pod keeps its room');
    await Promise.all([
      user.createPod('deleted'),
      hold(BINDING, () => remove(Pod, 'deleted').then(() => sleep(100))),
    ]);
    void user.createPod('replaced');
    await hold(/replaced\/binding/, async () => {
      await remove(Pod, 'replaced');
      await user.createPod('replaced', on('nowhere'));
    });
    await Promise.all([
      user.createPod('unfit', on('nowhere')),
      hold(/unfit\/status/, ({ request }) => user.replacePod(request.path)),
    ]);
  },

  async 'pods change during preemptions'({ user, hold, get, until, sleep, expect }) {
    const urgent = { priorityClassName: URGENT };
    await user.createPod('victim', on('node-1', { terminationGracePeriodSeconds: 0 }), WHOLE_NODE);
    await user.createPod('waits', on('node-1'), WHOLE_NODE);
    await sleep(3000);
    void user.createPod('first', on('node-1', urgent), WHOLE_NODE);
    await hold(/first\/status/, () => sleep(2000));
    expect(!get(Pod, 'waits')?.spec.nodeName, 'the room of a victim goes to the pod that preempted it');
    await user.createPod('replaced', on('node-2'), WHOLE_NODE);
    await until(() => get(Pod, 'replaced')?.spec.nodeName);
    void user.createPod('second', on('node-2', urgent), WHOLE_NODE);
    await hold(/^scheduler delete/, ({ request }) => user.replacePod(request.path));
  },
};
