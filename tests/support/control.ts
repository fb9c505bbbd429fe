import assert from 'node:assert/strict';
import { eventually } from '@kubelab/component-base/testing';
import { SESSION_NAME } from '@kubelab/ui-common/channel';
import type { LabStatusJson } from './lab.ts';

interface ControlledLab {
  readonly members: readonly {
    readonly name: string;
    readonly state: string;
    readonly isCut: boolean;
    readonly isLeader?: true;
    readonly store?: { readonly term: number };
  }[];
}

/** Logs in to a lab's dashboard like a browser. `read` returns the lab's state as the dashboard sees it. */
export async function visitPage(address: string) {
  const { origin } = new URL(address);
  const session = (await fetch(address)).headers.get(SESSION_NAME);
  assert.ok(session, 'the dashboard accepts the key');
  const headers = { [SESSION_NAME]: session };
  const read = async () => {
    const response = await fetch(`${origin}/control/v1/lab`, { headers });
    const text = await response.text();
    assert.equal(response.status, 200, text);
    return JSON.parse(text) as ControlledLab;
  };
  const click = async (path: string) => {
    const response = await fetch(`${origin}/control/v1/${path}`, { method: 'POST', headers });
    assert.equal(response.status, 200, `${path}: ${await response.text()}`);
  };
  return { origin, headers, read, click };
}

/**
 * Tests the dashboard's actions on one component, and undoes each action. Returns a function that performs
 * another action on that component.
 */
export async function checkControl(
  address: string,
  member: string,
): Promise<(operation: string) => Promise<void>> {
  const { read, click } = await visitPage(address);
  const act = (operation: string) => click(`members/${member}/${operation}`);
  const one = async () => (await read()).members.find(({ name }) => name === member);
  await eventually('the etcd members report their term', async () =>
    (await read()).members.some(({ store }) => (store?.term ?? 0) > 0),
  );
  const stores = (await read()).members.map(({ name }) => name).filter((name) => name.startsWith('etcd-'));
  assert.deepEqual(stores, stores.toSorted());
  await act('kill');
  assert.equal((await one())?.state, 'down');
  await act('start');
  assert.equal((await one())?.state, 'running');
  await act('cut');
  assert.equal((await one())?.isCut, true);
  await act('reconnect');
  assert.equal((await one())?.isCut, false);
  return act;
}

type Kubelab = (...words: string[]) => Promise<string>;

/** Checks that `kubelab status` and the dashboard agree. Returns a member's state, such as `running cut`. */
export async function agreedState(
  kubelab: Kubelab,
  read: () => Promise<ControlledLab>,
  member: string,
): Promise<string | undefined> {
  const statesOf = ({ members }: ControlledLab | LabStatusJson) =>
    Object.fromEntries(members.map(({ name, state, isCut }) => [name, isCut ? `${state} cut` : state]));
  const [ofCommand, ofPage] = await Promise.all([kubelab('status', '--json'), read()]);

  const states = statesOf(ofPage);
  assert.deepEqual(states, statesOf(JSON.parse(ofCommand) as LabStatusJson));
  return states[member];
}

/** Injects each fault into a container with the dashboard and undoes it with the command, and vice versa. */
export async function checkAgreement(kubelab: Kubelab, member: string): Promise<void> {
  const { read, click } = await visitPage((await kubelab('open', '--no-browser')).trim());
  const byPage = (operation: string) => click(`members/${member}/${operation}`);
  const byCommand = (operation: string) => kubelab(operation, member);

  for (const [inject, undo] of [
    [byPage, byCommand],
    [byCommand, byPage],
  ] as const)
    for (const [fault, state, cure] of [
      ['cut', 'running cut', 'reconnect'],
      ['kill', 'down', 'start'],
    ] as const) {
      await inject(fault);
      assert.equal(await agreedState(kubelab, read, member), state);
      await undo(cure);
      assert.equal(await agreedState(kubelab, read, member), 'running');
    }
}
