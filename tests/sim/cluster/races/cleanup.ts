import { ConfigMap, CustomResourceDefinition, Namespace, Pod, ResourceQuota, Service } from '@kubelab/api';
import { NAMESPACE, template } from '../manifests.ts';
import type { Caller } from '../world/api-connection.ts';
import { FINALIZER, ownedBy, type Races } from './stage.ts';

const FOREGROUND = { propagationPolicy: 'Foreground' };
const HELD = { finalizers: [FINALIZER] };
const RELEASED = { metadata: { finalizers: null } };
const SERVICE = { spec: { selector: { app: 'nothing' }, ports: [{ port: 80 }] } };
const QUOTA = { spec: { hard: { pods: '50', services: '20' } } };

export const CLEANUP_RACES: Races = {
  async 'owners change behind the garbage collector'({
    create,
    remove,
    patch,
    get,
    lag,
    hold,
    user,
    sleep,
    expect,
  }) {
    const caughtUp = lag('pods', 1000);
    await create(Pod, 'owner', template('owner'));
    for (const name of ['kept', 'garbage']) await create(ConfigMap, name, ownedBy(get(Pod, 'owner')));
    await caughtUp;
    void lag('pods', 1000);
    await user.replacePod('pods/owner');
    await hold(/^garbage-collector delete .*kept/, () =>
      patch(ConfigMap, 'kept', ownedBy(get(Namespace, NAMESPACE))),
    );
    await sleep(500);
    expect(!get(ConfigMap, 'garbage'), 'a new object with the same name does not count as the owner');
    await create(ConfigMap, 'parent');
    void remove(ConfigMap, 'parent', FOREGROUND);
    await hold(/^controller-manager.* get .*parent/, async () => {
      await patch(ConfigMap, 'parent', RELEASED);
      await create(ConfigMap, 'parent');
      await create(ConfigMap, 'child', ownedBy(get(ConfigMap, 'parent'), HELD));
      await sleep(100).then(() => remove(ConfigMap, 'parent', FOREGROUND));
    });
    await sleep(1000);
    expect(get(ConfigMap, 'parent'), 'an owner in foreground deletion waits for its dependent');
    await patch(ConfigMap, 'child', RELEASED);
  },

  async 'a new leader lists ConfigMaps slowly'({
    create,
    remove,
    patch,
    get,
    hold,
    leader,
    cluster,
    sleep,
    expect,
  }) {
    for (const name of ['waits', 'orphans']) await create(Service, name, SERVICE);
    await create(ConfigMap, 'blocker', ownedBy(get(Service, 'waits'), HELD));
    await create(ConfigMap, 'orphan', ownedBy(get(Service, 'orphans')));
    await create(ConfigMap, 'owner');
    await create(Service, 'dependent', { ...SERVICE, ...ownedBy(get(ConfigMap, 'owner')) });
    const listed = sleep(40_000);
    // The garbage collector lists them a second after the caches that the controllers share.
    const isList = ({ verb, path }: Caller['request']) => verb === 'list' && path === '/api/v1/configmaps';
    void hold(/^controller-manager.* get \/apis$/, () =>
      cluster.api.interceptors.add(({ request }) => (isList(request) ? listed : undefined)),
    );
    const old = leader();
    await old.stop();
    old.start();
    await remove(Service, 'waits', FOREGROUND);
    await remove(Service, 'orphans', { propagationPolicy: 'Orphan' });
    await sleep(37_000).then(() => remove(ConfigMap, 'owner'));
    await sleep(10_000);
    expect(get(Service, 'waits'), 'an owner in foreground deletion waits for its dependent');
    expect(get(ConfigMap, 'orphan'), 'an orphaned dependent is kept');
    await patch(ConfigMap, 'blocker', RELEASED);
  },

  async 'a kind appears between two namespace deletions'({ create, remove, until, get, sleep, ready }) {
    await create(Namespace, 'first');
    await remove(Namespace, 'first');
    await until(() => !get(Namespace, 'first'));
    const version = {
      name: 'v1',
      served: true,
      storage: true,
      schema: { openAPIV3Schema: { type: 'object' } },
    };
    const spec = {
      group: 'example.test',
      scope: 'Namespaced',
      names: { kind: 'Note', plural: 'notes' },
      versions: [version],
    };
    await create(CustomResourceDefinition, 'notes.example.test', { spec });
    await sleep(1000);
    await create(
      { ...ConfigMap, group: spec.group, apiVersion: 'example.test/v1', kind: 'Note', resource: 'notes' },
      'note',
    );
    await create(Pod, 'server', template('server'));
    await until(() => ready('server')[0]);
    await remove(Namespace, NAMESPACE);
  },

  async 'a Service is created before its quota counts'({ create, hold }) {
    void create(ResourceQuota, 'limits', QUOTA);
    await hold(/^resourcequota-controller update/, () => create(Service, 'early', SERVICE));
  },

  async 'a pod is created during a recount'({ create, remove, hold, sleep }) {
    await create(ResourceQuota, 'limits', QUOTA);
    await sleep(2000).then(() => create(Pod, 'old', template('old')));
    await remove(Pod, 'old', { gracePeriodSeconds: 0 });
    await hold(/^resourcequota-controller update/, () => create(Pod, 'new', template('new')));
  },
};
