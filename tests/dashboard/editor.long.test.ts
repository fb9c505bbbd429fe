/** Tests the dashboard's YAML editor, for existing and for new objects. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, suite, test } from 'node:test';
import type { Page } from 'playwright-core';
import { stringify } from 'yaml';
import { EXAMPLE_KINDS } from '../../packages/dashboard/page/src/objects/editor/examples.ts';
import {
  DashboardLab,
  DEFINITIONS,
  definition,
  deployment,
  go,
  NEEDS_BROWSER,
  soon,
} from '../support/dashboard-lab.ts';
import { editorText, editText, pasteText } from '../support/editor.ts';
import { execute, must, ROOT } from '../support/lab.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';

suite("the dashboard's editor", { ...NEEDS_BROWSER, timeout: 20 * 60_000 }, () => {
  const lab = new DashboardLab('editor');
  let page: Page;
  const click = (name: string) => page.locator('main').getByRole('button', { name, exact: true }).click();
  const see = (text: string | RegExp) => page.locator('main').getByText(text).first().waitFor();
  const shows = (text: string) =>
    soon(`the editor shows ${text}`, async () => (await editorText(page)).includes(text));
  const problems = async () => {
    await page.locator('.editor-problem').first().waitFor();
    return (await page.locator('.editor-problem').allInnerTexts()).map((text) => text.replace('\n', ' '));
  };
  const editMap = async (name: string) => {
    await lab.api('POST', MAPS, { metadata: { name }, data: { a: 'one', b: 'one' } });
    await go(page, `objects/-/v1/configmaps/default/${name}?tab=yaml`);
    await page.getByRole('heading', { name, level: 1 }).waitFor();
    await shows(`name: ${name}`);
  };
  const startCreating = async (text: string) => {
    await go(page, 'objects/-/v1/configmaps');
    await page.getByRole('link', { name: 'Create' }).click();
    await pasteText(page, text);
  };

  before(async () => {
    await lab.up();
    page = await lab.open();
  });
  afterEach(() => assert.deepEqual(lab.problems.splice(0), []));
  after(() => lab.remove());

  test('neither the board nor a recording contains the editor', async () => {
    const scripts = await page.evaluate<string[]>(
      `performance.getEntriesByType('resource').map(({ name }) => name)`,
    );
    const files = scripts.filter((url) => url.endsWith('.js')).map((url) => new URL(url).pathname);
    assert.ok(files.length > 0);

    for (const file of [...files, 'recording.html'])
      assert.ok(
        !readFileSync(join(ROOT, 'packages/dashboard/dist', file), 'utf8').includes('cm-content'),
        file,
      );
  });

  test('a syntax error after a conflict names its line, and the text is kept', async () => {
    await editMap('quote');
    await editText(page, 'a: one', 'a: mine');
    await lab.api('PATCH', `${MAPS}/quote`, { data: { a: 'theirs' } });
    await click('Save');
    await see(/data\.a was changed to "theirs"; your value is "mine"/);

    const text = await editText(page, 'a: mine', 'a: "mine');
    await click('Save');
    const line = `Line ${text.split('\n').indexOf('  a: "mine') + 1}`;
    assert.deepEqual(await problems(), [`${line} Invalid YAML: Missing closing quote (")`]);
    assert.equal(await editorText(page), text);
    await click(line);
    assert.equal(await page.evaluate('getSelection().toString()'), 'a: "mine');
  });

  test('a draft survives other views and a reload, and discarding it can be undone', async () => {
    await editMap('draft');
    const text = await editText(page, 'a: one', 'a: two');
    await page.getByRole('link', { name: 'Overview' }).click();
    await page.getByRole('link', { name: 'YAML' }).click();
    assert.equal(await editorText(page), text);
    await page.reload();
    assert.equal(await editorText(page), text);

    await click('Discard changes');
    await shows('a: one');
    await page.keyboard.press('ControlOrMeta+z');
    await shows('a: two');
    await click('Save');
    await see('Saved.');
    assert.equal((await lab.api('GET', `${MAPS}/draft`))?.data?.a, 'two');

    await editText(page, 'a: two', 'a: three');
    await page.getByText('Saved.').waitFor({ state: 'detached' });
  });

  test("a Secret's draft is never stored, and the browser asks before it is lost", async () => {
    await lab.api('POST', '/api/v1/namespaces/default/secrets', {
      metadata: { name: 'key' },
      data: { a: 'b25l' },
    });
    await go(page, 'objects/-/v1/secrets/default/key?tab=yaml');
    await shows('b25l');
    await editText(page, 'b25l', 'dHdv');
    await startCreating('apiVersion: v1\nkind: Secret\nmetadata: {name: other}\ndata: {a: dHdv}\n');
    assert.doesNotMatch(await page.evaluate('JSON.stringify([localStorage, sessionStorage])'), /dHdv/);
    await go(page, 'objects/-/v1/secrets/default/key?tab=yaml');
    await shows('name: key');
    await shows('dHdv');

    const asked = page.waitForEvent('dialog').then((dialog) => dialog.accept());
    await Promise.all([page.reload(), asked]);
    await shows('b25l');
  });

  test('an old copy that is pasted with an edit changes only the edited field', async () => {
    await lab.api('POST', DEPLOYMENTS, deployment('copy', 1));
    await go(page, 'objects/apps/v1/deployments/default/copy?tab=yaml');
    await shows('readyReplicas: 1');
    const copy = await editorText(page);
    await lab.api('PATCH', `${DEPLOYMENTS}/copy`, { spec: { replicas: 2 } });
    await shows('readyReplicas: 2');

    await pasteText(page, copy.replace('web:1', 'web:2'));
    await lab.api('PATCH', `${DEPLOYMENTS}/copy`, { spec: { replicas: 3 } });
    await click('Dry run');
    assert.equal(
      await page.locator('.field-changes').innerText(),
      'spec.template.spec.containers[web].image: "web:1" → "web:2"',
    );
    await click('Save');
    await see('Saved.');
    const saved = await lab.api('GET', `${DEPLOYMENTS}/copy`);
    assert.equal(saved?.spec.replicas, 3);
    assert.match(JSON.stringify(saved.spec), /web:2/);
  });

  test('text that is typed while the object is reloaded or saved is kept', async (t) => {
    const holdNext = async (method: string, act: () => Promise<unknown>) => {
      const [held, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      await page.route(/configmaps\/slow/, async (route) => {
        const request = route.request();
        if (request.method() !== method || request.headers().accept !== 'application/yaml')
          return route.fallback();
        const response = await route.fetch();
        held.resolve();
        await release.promise;
        await route.fulfill({ response });
      });
      await Promise.all([act(), held.promise]);
      return release.resolve;
    };
    t.after(() => page.unrouteAll({ behavior: 'wait' }));
    await editMap('slow');

    const finishReading = await holdNext('GET', () =>
      lab.api('PATCH', `${MAPS}/slow`, { data: { b: 'two' } }),
    );
    await editText(page, 'a: one', 'a: two');
    finishReading();
    const finishSaving = await holdNext('PUT', () => click('Save'));
    await editText(page, 'a: two', 'a: three');
    finishSaving();

    await click('Save');
    await see('Saved.');
    assert.deepEqual((await lab.api('GET', `${MAPS}/slow`))?.data, { a: 'three', b: 'two' });
  });

  test('an edit is not saved to an object that was recreated', async () => {
    await editMap('again');
    await editText(page, 'a: one', 'a: two');
    await lab.api('DELETE', `${MAPS}/again`);
    await lab.api('POST', MAPS, { metadata: { name: 'again' } });
    await click('Save');
    assert.match((await problems()).join(), /deleted and recreated/);
    assert.equal((await lab.api('GET', `${MAPS}/again`))?.data, undefined);
  });

  test('fields and values are completed and explained, also for a custom resource, and text can be searched', async () => {
    const flavour = { type: 'string', description: 'What it tastes like.', enum: ['sweet', 'sour'] };
    const schema = { properties: { spec: { type: 'object', properties: { flavour } } } };
    await lab.api('POST', DEFINITIONS, definition('example.com', 'Candy', schema));
    await soon('the schema is published', () => lab.api('GET', '/openapi/v3/apis/example.com/v1'));
    const complete = async (typed: string, option: string) => {
      await page.keyboard.type(typed);
      await page.getByRole('option', { name: option }).first().click();
    };

    await startCreating('apiVersion: example.com/v1\nkind: Candy\nspec:\n  ');
    await complete('fla', 'flavour');
    await complete('sw', 'sweet');
    await see('What it tastes like.');
    await see('explain candy.spec.flavour --api-version=example.com/v1');
    assert.match(await editorText(page), /spec:\n {2}flavour: sweet$/);

    await pasteText(page, 'apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - name: a\n    ');
    await complete('imageP', 'imagePullPolicy');
    await see(/Image pull policy/);
    assert.ok((await page.locator('.yaml-key').count()) >= 5);
    await page.keyboard.press('ControlOrMeta+f');
    await page.keyboard.type('name');
    await page.locator('.cm-searchMatch').waitFor();
  });

  test('the errors of every document point at their lines, and nothing is created', async () => {
    const pod = (name: string, rest: string) =>
      `apiVersion: v1\nkind: Pod\nmetadata: {name: ${name}}\nspec:\n  containers:\n  - name: a\n${rest}\n`;
    await startCreating(
      [
        'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: valid}\n',
        pod('typo', '    image: a\n    imagePolicy: Never'),
        pod('type', '    image: a\n    env:\n    - {name: A, value: a}\n    - {name: B, value: 1}'),
        pod('value', '    image: a\n    imagePullPolicy: Seldom'),
        'apiVersion: apps/v2\nkind: Deployment\nmetadata: {name: new}\n',
      ].join('---\n'),
    );
    await click('Create');

    const expected = [
      /^Line 12 Pod typo: spec\.containers\[0\]\.imagePolicy: unknown field/,
      /^Line 23 Pod type: .*value/,
      /^Line 32 Pod value: spec\.containers\[0\]\.imagePullPolicy: Unsupported value/,
      /^Line 34 Deployment new: .* It has one in apps\/v1/,
    ];
    const found = await problems();
    assert.equal(found.length, expected.length, found.join('\n'));
    for (const [index, pattern] of expected.entries()) assert.match(found[index] ?? '', pattern);
    assert.equal(await lab.api('GET', `${MAPS}/valid`), undefined);
  });

  test('a dropped manifest creates a namespace and a custom resource definition together with their objects', async () => {
    const metadata = { name: 'one', namespace: 'shop' };
    const manifest = [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
      definition('example.com', 'Order'),
      { apiVersion: 'example.com/v1', kind: 'Order', metadata },
      { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'a', image: 'a' }] } },
    ].map((object) => stringify(object));
    await startCreating('#');
    await click('Discard changes');
    const dataTransfer = await page.evaluateHandle(`{
      const data = new DataTransfer();
      data.items.add(new File([${JSON.stringify(manifest.join('---\n'))}], 'shop.yaml'));
      data;
    }`);
    await page.locator('.cm-content').dispatchEvent('drop', { dataTransfer });
    await shows('kind: Order');

    await click('Dry run');
    await see('Dry run succeeded.');
    await see('It can only be validated once Namespace shop exists.');
    assert.equal(await lab.api('GET', '/api/v1/namespaces/shop'), undefined);
    await click('Create');
    await see('Applied.');
    assert.equal((await page.locator('.apply-steps a').allInnerTexts()).length, 4);
    assert.ok(await lab.api('GET', '/apis/example.com/v1/namespaces/shop/orders/one'));
    assert.ok(await lab.api('GET', '/api/v1/namespaces/shop/pods/one'));
  });

  test('an existing object is changed only as the user has seen it, and the command does the same', async () => {
    await lab.api('POST', MAPS, { metadata: { name: 'old' }, data: { a: 'one' } });
    await startCreating('apiVersion: v1\nkind: ConfigMap\nmetadata: {name: old}\ndata: {a: "$two"}\n');
    await page.getByRole('button', { name: 'Create' }).dblclick();
    await see('data.a: "one" → "$two"');
    await lab.api('PATCH', `${MAPS}/old`, { data: { a: 'three' } });
    await click('Apply changes');
    await see('data.a: "three" → "$two"');
    assert.equal((await lab.api('GET', `${MAPS}/old`))?.data?.a, 'three');
    await click('Apply changes');
    await see('Applied.');
    assert.equal((await lab.api('GET', `${MAPS}/old`))?.data?.a, '$two');

    await lab.api('PATCH', `${MAPS}/old`, { data: { a: 'four' } });
    const command = await page.locator('.apply-steps .command code').innerText();
    must(
      command,
      await execute('sh', ['-c', `cd "$0" && ${command}`, ROOT], { env: { KUBELAB_HOME: lab.home } }),
    );
    assert.equal((await lab.api('GET', `${MAPS}/old`))?.data?.a, '$two');
  });

  test('every example is valid', async () => {
    await startCreating('# Examples\n');
    for (const name of EXAMPLE_KINDS) {
      await click('Add an example');
      await page.getByRole('menuitem', { name, exact: true }).click();
    }
    await click('Create');
    await see('Applied.');
    assert.equal(await page.locator('.apply-steps a').count(), EXAMPLE_KINDS.length);
  });
});
