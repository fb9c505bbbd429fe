import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DaemonSet, hashOf } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { planHistory } from './history.ts';

test('a revision stores the template with sorted keys, as Go does, because clients compare bytes', () => {
  const template = {
    metadata: { labels: { b: '2', a: '1' } },
    spec: { restartPolicy: 'Always', containers: [{ name: 'web', image: 'web:1' }] },
  };
  const owner = {
    spec: { selector: {}, template },
    metadata: { name: 'web', namespace: 'x', uid: '1', creationTimestamp: '', resourceVersion: '' },
  };
  const { create } = planHistory({ owner, type: DaemonSet, hasPods: () => false }, []);
  assert.equal(
    JSON.stringify(create?.data),
    '{"spec":{"template":{"$patch":"replace","metadata":{"labels":{"a":"1","b":"2"}},' +
      '"spec":{"containers":[{"image":"web:1","name":"web"}],"restartPolicy":"Always"}}}}',
  );
});

test('a collision count of 0 gives the same hash as no collision count', () => {
  assert.equal(hashOf({ a: 1 }, 0), hashOf({ a: 1 }));
  assert.notEqual(hashOf({ a: 1 }, 1), hashOf({ a: 1 }));
});

test('the current ControllerRevision is renumbered if a stale cache gave it the same number as the previous one', () => {
  const stored = { namespace: 'x', uid: '1', creationTimestamp: '', resourceVersion: '' };
  const of = (image: string) => ({
    owner: {
      spec: { selector: {}, template: { spec: { containers: [{ name: 'web', image }] } } },
      metadata: { name: 'web', ...stored },
    },
    type: DaemonSet,
    hasPods: () => false,
  });
  const images = ['web:1', 'web:2'];
  const revisions = images.map((image) => {
    const { data, revision, metadata } = must(planHistory(of(image), []).create);
    return { data, revision, metadata: { name: metadata.name, ...stored } };
  });
  for (const image of images) assert.equal(planHistory(of(image), revisions).renumber, 2);
});
