import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '@kubelab/api/config-file';
import { ADVICE_SCENES, avoiding } from '../../testing/advice-scenes.ts';
import { app } from '../../testing/fake-cluster.ts';
import { FAULT_SCENES } from '../../testing/fault-scenes.ts';
import { answer, granted, scene } from '../../testing/scene.ts';

const CHANGING =
  /kubectl (-n \S+ )?(patch|delete|create|label|taint|scale|set|uncordon|rollout|replace) (?!-f -$)|^kubelab st(art|op) /;

for (const [action, scenes] of Object.entries(ADVICE_SCENES))
  test(`WHY-3 ${action} is offered where it is right, and not in a similar case`, async () => {
    const answers = await Promise.all(scenes.map(answer));
    assert.deepEqual(
      answers.map(({ advice }) => advice?.changes?.some((each) => each.action === action) ?? false),
      [true, false],
      answers.map(({ text }) => text).join('\n'),
    );
  });

test('WHY-2 each command that changes something is a field, and its warning is shown', async () => {
  for (const each of [...Object.values(ADVICE_SCENES).flat(), ...Object.values(FAULT_SCENES)]) {
    const { advice, text } = await answer(each);
    const { next = '', changes = [] } = advice ?? {};
    for (const quoted of next.split('`').filter((part, index) => index % 2 === 1 && CHANGING.test(part)))
      assert.ok(
        changes.some(({ command }) => command === quoted),
        text,
      );
    for (const { command, warning, yaml } of changes) {
      if (/ delete |--force|"remove"|null/.test(command)) assert.ok(warning, text);
      assert.ok(text.includes(warning ?? ''), text);
      if (yaml === undefined) continue;
      const shown: unknown = parseConfig(yaml);
      assert.ok(command.includes(JSON.stringify(Array.isArray(shown) ? shown[0] : shown)), text);
    }
  }
});

test('WHY-3 allow-unavailable is not offered for a rollout that can never finish', async () => {
  const stuck = avoiding('a');
  const { advice } = await answer({ ...stuck, objects: [...stuck.objects, ...app('a', { replicas: 2 })] });
  assert.deepEqual([advice?.cause, advice?.changes], ['unschedulable', []]);
});

test('WHY-2 a grant warns if the permission leads to others', async () => {
  for (const [request, wanted] of [
    ['get secrets', /every Secret/],
    ['watch secrets', /every Secret/],
    ['create pods', /any Secret and ServiceAccount/],
    ['impersonate users', /other users/],
    ['get secrets/a', /^$/],
    ['list pods', /^$/],
  ] as const) {
    const { advice } = await answer(scene(`can-i ${request}`, granted()));
    assert.equal(advice?.changes?.length, 1, request);
    assert.match(advice?.changes?.[0]?.warning ?? '', wanted, request);
  }
});
