import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, objectKey, parseLabelSelector } from '@kubelab/api';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { FakeKubeClient } from '../testing/index.ts';
import { CachedInformer } from './informer.ts';
import { indexByLabels, indexBySelector } from './label-indexes.ts';

const SELECTORS = ['', 'a=1', 'a=1,b=2', 'a in (2)', 'a in (1,2)', 'a!=1', 'a!=1,b=', 'b', '!a', 'a=1,a=2'];
const LABELS = [{}, { a: '1' }, { a: '2' }, { a: '1', b: '2' }, { b: '' }];

test('the label and selector indexes find the same objects as a scan, after random changes', () => {
  const random = seededRandom(1);
  const pick = <T>(from: readonly T[]) => from[random.int(from.length)] as T;
  const clock = new FakeClock();
  const informer = new CachedInformer(new FakeKubeClient({ clock }), ConfigMap, {
    clock,
    random,
    log: silentLogger,
  });
  const selectorOf = ({ data }: Pick<ConfigMap, 'data'>) => parseLabelSelector(data?.['selector'] ?? '');
  const matching = indexByLabels(informer);
  const selecting = indexBySelector(informer, selectorOf);
  const keys = (objects: readonly Parameters<typeof objectKey>[0][]) => objects.map(objectKey).sort();
  for (let step = 0; step < 500; step++) {
    const [name, namespace, labels] = [`c${random.int(8)}`, pick(['x', 'y']), pick(LABELS)];
    const metadata = {
      name,
      namespace,
      labels,
      uid: name,
      resourceVersion: `${step}`,
      creationTimestamp: '',
    };
    const object = { metadata, data: { selector: pick(SELECTORS) } } as ConfigMap;
    if (random.int(4) === 0) informer.remove(object);
    else informer.upsert(object);
    const all = informer.byNamespace(namespace);
    const selector = selectorOf(object);
    assert.deepEqual(
      keys(matching(namespace, selector)),
      keys(all.filter((each) => selector.matches(each.metadata.labels))),
    );
    assert.deepEqual(keys(selecting(object)), keys(all.filter((each) => selectorOf(each).matches(labels))));
  }
});

test('selectors that share a label are not all tried for each object', () => {
  const clock = new FakeClock();
  const deps = { clock, random: seededRandom(1), log: silentLogger };
  const informer = new CachedInformer(new FakeKubeClient({ clock }), ConfigMap, deps);
  let parsed = 0;
  const selecting = indexBySelector(informer, ({ metadata }) => {
    parsed++;
    return parseLabelSelector(`chart=web,instance=${metadata.name}`);
  });
  const objectOf = (name: string) =>
    ({
      metadata: { name, namespace: 'x', labels: { chart: 'web', instance: name } },
    }) as unknown as ConfigMap;
  for (let i = 0; i < 100; i++) informer.upsert(objectOf(`c${i}`));
  parsed = 0;
  assert.deepEqual(selecting(objectOf('c50')).map(objectKey), ['x/c50']);
  assert.equal(parsed, 2);
});
