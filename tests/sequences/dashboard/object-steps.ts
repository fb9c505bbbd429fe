/** The steps that act on objects, in the page or from outside. Each checks its own effect in the API. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { must, seededRandom } from '@kubelab/component-base';
import type { Locator } from 'playwright-core';
import { type ApiObject, deployment, go } from '../../support/dashboard-lab.ts';
import { editorText, editText, pasteText } from '../../support/editor.ts';
import { checkPage } from './checks.ts';
import { effect, reach } from './effects.ts';
import { BUILT_IN_KINDS, CUSTOM_KINDS, objectOf } from './objects.ts';
import { DEPLOYMENTS, MAP_LIST, MAP_PAGE, MAPS, NAMESPACE, type Step, WEB_PAGE } from './sequence.ts';
import { collectionOf, idOf, until, type World } from './world.ts';

type Of<Name> = Step & { readonly do: Name };

const WEB = `${DEPLOYMENTS}/web`;
const CLICK_PAUSE_MS = 150;

const press = (button: Locator, isDouble = false) => (isDouble ? button.dblclick() : button.click());
const buttonOf = ({ page }: World, name: string) =>
  page.locator('main, dialog').getByRole('button', { name, exact: true });
const webOf = async ({ lab }: World) => must<ApiObject>(await lab.api('GET', WEB));
const templateOf = async (world: World) => JSON.stringify((await webOf(world)).spec.template);

/**
 * Opens the Deployment, and waits until the page has read it once more, so that it acts on the current one.
 */
async function openWeb(world: World): Promise<ApiObject> {
  await reach(world, MAP_LIST);
  await until('the list is open', async () =>
    assert.equal(await world.page.locator('main h1').innerText(), 'ConfigMap'),
  );
  await reach(world, WEB_PAGE);
  await world.page.getByLabel('Scale up').waitFor();
  return webOf(world);
}

export async function scale(world: World, step: Of<'scale'>): Promise<void> {
  const { replicas = 0 } = (await openWeb(world)).spec;
  const wanted = Math.max(0, replicas + step.replicas);
  const button = world.page.getByLabel(step.replicas > 0 ? 'Scale up' : 'Scale down');

  await effect(world, 'every click scales', {
    async act() {
      for (let count = Math.abs(wanted - replicas); count > 0; count--) {
        await button.dispatchEvent('click');
        await delay(CLICK_PAUSE_MS);
      }
    },
    verify: async () => assert.equal((await webOf(world)).spec.replicas, wanted),
  });
}

export async function restart(world: World, { isDouble }: Of<'restart'>): Promise<void> {
  const { generation = 0 } = (await openWeb(world)).metadata;
  await effect(world, 'Restart restarts once', {
    act: () => press(buttonOf(world, 'Restart'), isDouble),
    verify: async () => assert.equal((await webOf(world)).metadata.generation, generation + 1),
  });
}

export async function rollBack(world: World): Promise<void> {
  const revisionOf = async () => {
    const { metadata, status } = await webOf(world);
    assert.equal(status?.observedGeneration, metadata.generation);
    return metadata.annotations?.['deployment.kubernetes.io/revision'];
  };
  await openWeb(world);
  await until('the revision is known', async () => assert.ok(await revisionOf()));
  const [revision, template] = [await revisionOf(), await templateOf(world)];
  await buttonOf(world, 'Roll back').click();
  await change(world, { do: 'change', is: 'image' });

  const first = world.page.locator('.revisions button').first();
  await until('the last revision is first', async () =>
    assert.equal(await first.innerText(), `Roll back to revision ${revision}`),
  );
  await effect(world, 'Roll back restores the template', {
    act: () => first.click(),
    verify: async () => assert.equal(await templateOf(world), template),
  });
}

export async function remove(world: World, { isDouble, isRecreated }: Of<'delete'>): Promise<void> {
  const { lab, page } = world;
  const { uid } = (await openWeb(world)).metadata;
  await press(buttonOf(world, 'Delete'), isDouble);
  const confirm = page.getByRole('button', { name: 'Delete web' });
  await confirm.waitFor();
  assert.equal((await lab.api('GET', WEB))?.metadata.uid, uid, 'nothing is deleted before the confirmation');
  if (isRecreated) await change(world, { do: 'change', is: 'recreated' });

  await effect(world, 'Delete deletes the object that was shown', {
    act: () => confirm.click(),
    async verify() {
      assert.equal((await lab.api('GET', WEB)) !== undefined, isRecreated === true);
      if (isRecreated)
        assert.match(await page.locator('.notices.is-floating').innerText(), /was not deleted/);
    },
  });
  await checkPage(world);
  if ((await lab.api('GET', WEB)) === undefined) await lab.api('POST', DEPLOYMENTS, deployment('web', 2));
}

export async function edit(world: World, { text, detour }: Of<'edit'>): Promise<void> {
  const { lab, page } = world;
  await reach(world, `${MAP_PAGE}?tab=yaml`);
  await until('the editor is open', async () => assert.match(await editorText(page), /name: settings/));
  const edited = await editText(page, /mine: .*/, `mine: ${text}`);

  if (detour === 'reload') await page.reload();
  if (detour === 'tab')
    for (const name of ['Overview', 'YAML']) await page.getByRole('link', { name }).click();
  await change(world, { do: 'change', is: 'data' });
  const { theirs } = (await lab.api('GET', `${MAPS}/settings`))?.data ?? {};
  await until('a draft is kept', async () => assert.equal(await editorText(page), edited));

  const isSaved = await effect(world, 'Save merges the edit', {
    act: () => buttonOf(world, 'Save').click(),
    verify: async () =>
      assert.deepEqual((await lab.api('GET', `${MAPS}/settings`))?.data, { mine: text, theirs }),
  });
  if (isSaved) return;
  assert.equal(await editorText(page), edited, 'a failed save keeps the draft');
  await buttonOf(world, 'Discard changes').click();
}

export async function create(world: World, { name, isDouble }: Of<'create'>): Promise<void> {
  const { lab, page } = world;
  await reach(world, MAP_LIST);
  await page.getByRole('link', { name: 'Create' }).click();
  const names = [`${name}-a`, `${name}-b`];
  await pasteText(
    page,
    names.map((each) => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${each}}\n`).join('---\n'),
  );

  await effect(world, 'Create creates every object', {
    act: () => press(buttonOf(world, 'Create'), isDouble),
    async verify() {
      for (const each of names) assert.ok(await lab.api('GET', `${MAPS}/${each}`), each);
    },
  });
}

export async function change(world: World, { is }: Of<'change'>): Promise<void> {
  const { lab } = world;
  const { metadata, spec } = await webOf(world);
  const unique = `v${metadata.resourceVersion}-${Math.round(performance.now())}`;

  if (is === 'data') await lab.api('PATCH', `${MAPS}/settings`, { data: { theirs: unique } });
  if (is === 'replicas') await lab.api('PATCH', WEB, { spec: { replicas: ((spec.replicas ?? 0) + 2) % 5 } });
  if (is === 'image')
    await lab.api('PATCH', WEB, {
      spec: { template: deployment('web', 0, { image: `web:${unique}` }).spec.template },
    });
  if (is === 'recreated') {
    await lab.api('DELETE', WEB);
    await lab.api('POST', DEPLOYMENTS, deployment('web', 1));
  }
}

export async function visit(world: World, { name: wanted, at }: Of<'visit'>): Promise<void> {
  const { lab, page } = world;
  const random = seededRandom(at);

  for (const kind of world.kinds.filter((each) => wanted === 'every kind' || wanted === idOf(each))) {
    const [id, collection] = [idOf(kind), collectionOf(kind, NAMESPACE)];
    // Kinds without a sample, such as metrics, have only the objects that the cluster provides.
    const sample = [...BUILT_IN_KINDS, ...CUSTOM_KINDS].includes(id) ? objectOf(id, random) : undefined;
    const regarding = { kind: 'Pod', namespace: NAMESPACE, name: 'x' };
    const about = kind.resource === 'events' && {
      [kind.group === '' ? 'involvedObject' : 'regarding']: regarding,
    };
    if (sample)
      await lab.api('POST', collection, {
        apiVersion: kind.apiVersion,
        kind: kind.kind,
        ...sample,
        ...about,
      });
    const name = sample?.metadata.name ?? (await lab.list(collection))[0]?.metadata.name;

    const list = `objects/${kind.group || '-'}/${kind.version}/${kind.resource}`;
    await reach(world, `${list}?namespace=${NAMESPACE}`);
    await checkPage(world);
    if (name === undefined) continue;

    await go(page, `${list}/${kind.namespaced ? NAMESPACE : '-'}/${encodeURIComponent(name)}`);
    await checkPage(world);
    const tabs = await page.evaluate<string[]>(
      `[...document.querySelectorAll('.object-tabs a')].map((a) => a.hash)`,
    );
    for (const hash of tabs.slice(1)) {
      await go(page, hash.slice('#/'.length));
      await until('a tab finishes loading', async () => {
        assert.equal(await page.locator('.object-tabs [aria-current]').getAttribute('href'), hash);
        assert.equal(
          await page
            .locator('.object')
            .getByText(/^Loading/)
            .count(),
          0,
          hash,
        );
      });
      await checkPage(world);
    }
    if (sample) await lab.api('DELETE', `${collection}/${encodeURIComponent(name)}`);
  }
}
