import { Node, PersistentVolume, PersistentVolumeClaim, Pod, SELECTED_NODE, StatefulSet } from '@kubelab/api';
import { NAMESPACE, storage } from '../manifests.ts';
import { FINALIZER, type Races, SCHEDULER } from './stage.ts';

const last = (path: string) => path.split('/').at(-1) ?? '';
const PRE_BOUND = { spec: { claimRef: { namespace: NAMESPACE, name: 'other' } } };
const using = (claimName: string) => ({ volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }] });

export const STORAGE_RACES: Races = {
  async 'the user takes a volume first'({ startDatabase, create, patch, hold, user, state }) {
    const preBind = ({ request }: { request: { path: string } }) =>
      patch(PersistentVolume, last(request.path), PRE_BOUND);
    await Promise.all([
      startDatabase('manual'),
      hold(/binder update .*persistentvolumes\/manual-.$/, preBind),
    ]);
    const { volumes, claim } = storage('manual-late');
    for (const { type, object } of volumes) await create(type, object.metadata.name ?? '', { ...object });
    await create(PersistentVolumeClaim, 'late', { spec: claim.spec });
    await Promise.all([
      user.createPod('late', using('late')),
      hold(/^scheduler patch .*persistentvolumes/, preBind),
    ]);
    await create(PersistentVolumeClaim, 'local', { spec: storage('standard').claim.spec });
    void user.createPod('local', using('local'));
    await hold(/^scheduler patch .*claims/, ({ request }) => {
      const other = state
        .all(Node)
        .find(({ metadata }) => !Buffer.from(request.body).includes(metadata.name));
      return patch(PersistentVolumeClaim, 'local', {
        metadata: { annotations: { [SELECTED_NODE]: other?.metadata.name } },
      });
    });
  },

  async 'reservations change before they are bound'({
    startDatabase,
    lag,
    leader,
    patch,
    remove,
    until,
    state,
    ready,
    sleep,
    expect,
    hold,
  }) {
    const reserved = (claim: string) =>
      state.all(PersistentVolume).find(({ spec }) => spec?.claimRef?.name === claim);
    void lag('persistentvolumeclaims', 3000);
    void startDatabase('manual-late', { replicas: 2, podManagementPolicy: 'Parallel' });
    await hold(
      /^scheduler patch .*persistentvolumes/,
      () => void lag('persistentvolumes', 2000, leader(SCHEDULER)),
    );
    expect(
      await until(() => reserved('data-db-0') && reserved('data-db-1'), 900),
      'two pods choose different volumes',
    );
    await until(() => ready('db').length === 2);
    void lag('persistentvolumes', 3000);
    await patch(StatefulSet, 'db', { spec: { replicas: 3 } });
    await until(() => reserved('data-db-2'));
    await patch(PersistentVolume, reserved('data-db-2')?.metadata.name ?? '', { spec: { claimRef: null } });
    expect(await until(() => reserved('data-db-2'), 10_000), 'a lost reservation is made again');
    await sleep(100).then(() => remove(PersistentVolumeClaim, 'data-db-2'));
    expect(await until(() => ready('db').length === 3, 20_000), 'a pod is scheduled with its new claim');
  },

  async 'claims are deleted under pods'({
    startDatabase,
    lag,
    patch,
    remove,
    create,
    until,
    get,
    ready,
    sleep,
    expect,
    user,
  }) {
    await startDatabase('shared', {
      replicas: 2,
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    });
    await until(() => ready('db').length === 2);
    await sleep(100);
    void patch(StatefulSet, 'db', { spec: { replicas: 1 } });
    await until(() => ready('db').length === 1);
    expect(
      get(PersistentVolumeClaim, 'data-db-1')?.metadata.ownerReferences,
      'a pod owns its claim before it is deleted',
    );
    await create(PersistentVolumeClaim, 'used', { spec: storage('shared').claim.spec });
    void lag('pods', 2000);
    await user.createPod('user', using('used'));
    await until(() => get(Pod, 'user')?.spec.nodeName);
    await remove(PersistentVolumeClaim, 'used');
    await patch(PersistentVolumeClaim, 'data-db-0', { metadata: { finalizers: [FINALIZER] } });
    await remove(PersistentVolumeClaim, 'data-db-0');
    await remove(Pod, 'db-0');
    await sleep(6000);
    expect(!get(Pod, 'db-0'), 'no pod is created for a claim that is being deleted');
    await patch(PersistentVolumeClaim, 'data-db-0', { metadata: { finalizers: null } });
  },
};
